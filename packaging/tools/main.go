// Command sh is the image's static binary. Depending on the name under which it is invoked, it
// starts the server, acts as a shell, or runs one of the few commands that scripts need: cp, chmod,
// cat, ls and so on.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/term"
	"mvdan.cc/sh/moreinterp/coreutils"
	"mvdan.cc/sh/v3/interp"
)

func main() {
	name := filepath.Base(os.Args[0])
	var err error
	switch name {
	case "rowan":
		args := os.Args[1:]
		if program := other(args); program != "" {
			err = syscall.Exec(program, args, os.Environ())
			break
		}
		if isKine(args, os.Getenv, mounted()) {
			args = append([]string{"kine"}, args...)
		}
		err = serve(args)
	case "etcd":
		err = serve(os.Args[1:])
	case "kine":
		err = serve(append([]string{"kine"}, os.Args[1:]...))
	case "sh":
		err = shell(os.Args[1:])
	default:
		err = run(options{script: strings.NewReader(name + ` "$@"`)}, os.Args[1:])
	}
	var status interp.ExitStatus
	if errors.As(err, &status) {
		os.Exit(int(status))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, name+":", err)
		os.Exit(1)
	}
}

// other returns the binary that the container should run instead of the server, or "" if there is
// none. etcd's image has no entrypoint, so a Compose file written for it may start etcdctl or a
// shell.
func other(args []string) string {
	if len(args) > 0 && slices.Contains([]string{"etcdctl", "etcdutl", "sh"}, filepath.Base(args[0])) {
		return "/bin/" + filepath.Base(args[0])
	}
	return ""
}

// serve replaces this process with the server, so that the server receives signals directly.
func serve(args []string) error {
	if err := settle(args); err != nil {
		return err
	}
	javaOpts := os.Getenv("ROWAN_JAVA_OPTS")
	memory := memoryMiB(os.DirFS("/"))
	remaining, err := remainingMiB(os.DirFS("/"), memory)
	if err != nil {
		return err
	}
	kind := kindOf(os.Getenv("ETCD_INITIAL_CLUSTER"), args)
	profile, err := profileFlags(kind, os.Getenv("ROWAN_PROFILE"), javaOpts, remaining)
	if err != nil {
		return err
	}
	if remaining < memory {
		profile = append(profile, fmt.Sprintf("-XX:MaxRAM=%dm", remaining))
	}
	command := command(append(profile, userFlags(javaOpts)...), kind, term.IsTerminal(2), args)
	if os.Getenv("MALLOC_ARENA_MAX") == "" {
		os.Setenv("MALLOC_ARENA_MAX", "2")
	}
	for _, category := range os.Environ() {
		if name, _, _ := strings.Cut(category, "="); strings.HasPrefix(name, "LC_") {
			os.Unsetenv(name)
		}
	}
	// In the C locale, Java can't open files with non-ASCII names. The only other locale data in
	// the image is the LC_CTYPE category of C.UTF-8, and Java falls back to C if any requested
	// category is missing.
	os.Setenv("LANG", "C")
	os.Setenv("LC_CTYPE", "C.UTF-8")
	// Libraries create some of the files that contain values, such as Raft's log.
	syscall.Umask(0o077)
	return syscall.Exec(command[0], command, os.Environ())
}

// settle points the server at the data of the image that this image replaces.
func settle(args []string) error {
	volumes := mounted()
	if len(args) > 0 && filepath.Base(args[0]) == "kine" {
		// By default, kine stores its data in ./db, which is a volume in kine's image. Earlier
		// versions of this image stored that data under the working directory.
		if (slices.Contains(volumes, kines) || exists(kines+"/state.db")) && !exists("db/state.db") {
			return os.Chdir("/")
		}
		return nil
	}
	place := find(args, os.Getenv, volumes)
	if place.dataDir != "" {
		return os.Setenv("ETCD_DATA_DIR", place.dataDir)
	}
	if folder, err := os.Getwd(); place.folder != "" && err == nil && folder == own {
		return os.Chdir(place.folder)
	}
	return nil
}

// run interprets a script with the arguments args.
func run(o options, args []string) error {
	runner, err := interp.New(
		interp.StdIO(os.Stdin, os.Stdout, os.Stderr),
		interp.Params(append(append(o.set, "--"), args...)...),
		interp.ExecHandlers(flags, coreutils.ExecHandler))
	if err != nil {
		return err
	}
	if o.interactive {
		return interact(runner)
	}
	return interpret(context.Background(), runner, o.script, o.name)
}
