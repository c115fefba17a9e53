package main

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestAnInitContainersCommandCopiesAndClosesFiles(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(from, "data"), []byte("key"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("data", filepath.Join(from, "server.key")); err != nil {
		t.Fatal(err)
	}

	err := shell([]string{"-c", "cp " + from + "/*.* " + to + " && chmod -R 600 " + to + "/*.*"})

	if err != nil {
		t.Fatal(err)
	}
	copied := filepath.Join(to, "server.key")
	info, err := os.Lstat(copied)
	if err != nil || info.Mode() != 0o600 {
		t.Fatal(info, err)
	}
	if content, err := os.ReadFile(copied); err != nil || string(content) != "key" {
		t.Fatal(string(content), err)
	}
}

func TestOptionsStandBeforeTheScript(t *testing.T) {
	o, args, err := parse([]string{"-eu", "-c", "echo", "name", "a", "b"})
	if err != nil || !slices.Equal(o.set, []string{"-eu"}) || !slices.Equal(args, []string{"a", "b"}) {
		t.Fatal(o, args, err)
	}
	if script, err := io.ReadAll(o.script); err != nil || string(script) != "echo" {
		t.Fatal(string(script), err)
	}
	if _, _, err := parse([]string{"-c"}); err == nil {
		t.Fatal("no command was taken for one")
	}
}

func TestAFailureIsTheShells(t *testing.T) {
	if err := shell([]string{"-ec", "false; true"}); err == nil || err.Error() != "exit status 1" {
		t.Fatal(err)
	}
}

func TestTheServerIsStartedWithItsOwnFlagsLast(t *testing.T) {
	got := strings.Join(command([]string{"-Xmx1g", "-Xlog"}, "alone", true, []string{"--name", "a"}), " ")
	want := "/opt/rowan/runtime/bin/java @/opt/rowan/lib/jvm.options -Xmx1g -Xlog" +
		" -Dorg.sqlite.lib.path=/opt/rowan/lib/native -Djava.library.path=/opt/rowan/lib/native" +
		" -Drowan.terminal=true -cp /opt/rowan/lib/rowan.jar dev.rowan.cli.Main --name a"
	if got != want {
		t.Fatal(got)
	}
}

func TestAMemberIsKnownByItsDirectory(t *testing.T) {
	data := t.TempDir()
	unset := func(string) string { return "" }
	if hasMember([]string{"--data-dir", data}, unset) {
		t.Fatal("an empty directory has a member")
	}
	if err := os.MkdirAll(data+"/raft/member", 0o700); err != nil {
		t.Fatal(err)
	}
	if !hasMember([]string{"--data-dir", data}, unset) || !hasMember([]string{"--data-dir=" + data}, unset) {
		t.Fatal("the member was not found")
	}
}

func TestACommandMayBeginWithAnotherProgram(t *testing.T) {
	for line, want := range map[string]string{
		"etcdctl endpoint health": "/bin/etcdctl",
		"/usr/local/bin/etcdutl":  "/bin/etcdutl",
		"/bin/sh -c etcd":         "/bin/sh",
		"etcd --name sh":          "",
		"":                        "",
	} {
		if got := other(strings.Fields(line)); got != want {
			t.Errorf("%q: %q", line, got)
		}
	}
}

func TestAVolumeShowsWhichImageIsReplaced(t *testing.T) {
	etcd := "the working directory is " + etcds
	for _, c := range []struct{ args, variables, volumes, want string }{
		{"", "", "/ /proc /etc/hosts", ""},
		{"", "ETCD_ENDPOINT=http://etcd:2379", "/ /bitnami/etcd", "/bitnami/etcd/data"},
		{"--name a", "", "/bitnami", "/bitnami/etcd/data"},
		{"", "", "/bitnami/etcd/data", "/bitnami/etcd/data"},
		{"", "", "/bitnami/postgresql", ""},
		{"--name a", "", "/var/lib/etcd", etcd},
		{"", "", "/var/lib/etcd/a.etcd", "/var/lib/etcd/a.etcd"},
		{"", "", "/default.etcd", "/default.etcd"},
		{"--data-dir /d", "", "/var/lib/etcd", ""},
		{"--data-dir d", "", "/var/lib/etcd", etcd},
		{"etcd --name a -data-dir=d", "", "/var/lib/etcd", etcd},
		{"--data-dir d", "", "/var/lib/etcd /var/lib/rowan", ""},
		{"", "ETCD_DATA_DIR=d", "/var/lib/etcd", etcd},
		{"", "ETCD_DATA_DIR=/d", "/var/lib/etcd", ""},
		{"--config-file /etc/etcd.yml", "", "/var/lib/etcd", etcd},
		{"", "ETCD_CONFIG_FILE=/etc/etcd.yml", "/var/lib/etcd/default.etcd", etcd},
		{"--config-file=/etc/etcd.yml", "", "/bitnami", ""},
		{"-endpoint=sqlite:///d", "", "/bitnami", ""},
		{"", "ETCD_DATA_DIR=/d", "/bitnami", ""},
		{"", "ETCD_ENDPOINT=postgres://h", "/bitnami", ""},
		{"import --from /var/lib/etcd", "", "/var/lib/etcd /var/lib/rowan", ""},
		{"", "", "/var/lib/etcd /var/lib", ""},
		{"", "", "/db", "kine"},
		{"", "KINE_ENDPOINT=postgres://h", "/db", "kine"},
		{"", "ROWAN_ENDPOINT=sqlite:///db/rowan.db", "/db", ""},
		{"--name a", "", "/db", ""},
		{"--log-format=json -debug", "", "/db", "kine"},
		{"--log-format json", "", "/", ""},
		{"--endpoint=postgres://h", "", "/db", ""},
		{"--endpoint=postgres://h --listen-address=:2379", "", "/", "kine"},
		{"-metrics-bind-address 0", "", "/db", "kine"},
		{"--listen-address=:2379", "", "/var/lib/rowan", ""},
		{"kine --listen-address=:2379", "", "/db", ""},
		{"", "", "/db /var/lib/rowan", ""},
	} {
		getenv := func(name string) string {
			variable, value, _ := strings.Cut(c.variables, "=")
			if variable == name {
				return value
			}
			return ""
		}
		args, volumes := strings.Fields(c.args), strings.Fields(c.volumes)
		got := find(args, getenv, volumes)
		said := got.dataDir
		if got.folder != "" {
			said = "the working directory is " + got.folder
		}
		if isKine(args, getenv, volumes) {
			said = "kine"
		}
		if said != c.want {
			t.Errorf("%+v: %q", c, said)
		}
	}
}

func TestFlagsMayShareADash(t *testing.T) {
	for line, want := range map[string]string{
		"rm -rf a":         "rm -r -f a",
		"rm -- -rf":        "rm -- -rf",
		"chmod -R 600 a":   "chmod --recursive 600 a",
		"cp --force a-b c": "cp --force a-b c",
		"find . -name a":   "find . -name a",
	} {
		if got := strings.Join(translate(strings.Fields(line)), " "); got != want {
			t.Error(line, "became", got)
		}
	}
}
