package main

import (
	"cmp"
	"os"
	"strings"
)

const home, mainClass = "/opt/rowan", "dev.rowan.cli.Main"

// kindOf tells a quorum member from a single server. A member loads more classes, so a shared class
// cache would waste memory on a single server. cluster is the value of ETCD_INITIAL_CLUSTER.
func kindOf(cluster string, args []string) string {
	if cluster != "" || strings.Contains(" "+strings.Join(args, " "), " --initial-cluster") ||
		hasMember(args, os.Getenv) {
		return "quorum"
	}
	return "alone"
}

// command returns the command line that starts the server, which is the same as in the
// distribution's bin/rowan. more contains additional JVM flags.
func command(more []string, kind string, terminal bool, args []string) []string {
	command := []string{home + "/runtime/bin/java"}
	if cache := home + "/lib/" + kind + ".aot"; exists(cache) {
		command = append(command, "-XX:AOTCache="+cache)
	}
	command = append(command, "@"+home+"/lib/jvm.options")
	command = append(command, more...)
	word := "false"
	if terminal {
		word = "true"
	}
	command = append(command,
		"-Dorg.sqlite.lib.path="+home+"/lib/native",
		"-Djava.library.path="+home+"/lib/native",
		"-Drowan.terminal="+word,
		"-cp", home+"/lib/rowan.jar", mainClass)
	return append(command, args...)
}

// hasMember reports whether the data directory belongs to a quorum member, which can be restarted
// without any cluster flags.
func hasMember(args []string, getenv func(string) string) bool {
	value := func(flag, variable string) string {
		found := getenv(variable)
		for i, arg := range args {
			if rest, ok := strings.CutPrefix(arg, flag+"="); ok {
				found = rest
			} else if arg == flag && i+1 < len(args) {
				found = args[i+1]
			}
		}
		return found
	}
	name := cmp.Or(value("--name", "ETCD_NAME"), "default")
	return exists(cmp.Or(value("--data-dir", "ETCD_DATA_DIR"), name+".rowan") + "/raft/member")
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
