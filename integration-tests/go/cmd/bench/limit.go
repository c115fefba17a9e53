package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// memoryGroup is a cgroup that limits a server's memory in the same way as a container: the page
// cache counts towards the limit, and there is no swap.
type memoryGroup struct {
	folder string
	events string // the file that counts OOM kills
}

// groupFiles contains the file names for cgroup v1 (false) and cgroup v2 (true).
var groupFiles = map[bool]struct{ limit, swap, events string }{
	false: {"memory.limit_in_bytes", "memory.memsw.limit_in_bytes", "memory.oom_control"},
	true:  {"memory.max", "memory.swap.max", "memory.events"},
}

// newMemoryGroup creates a child of this process's cgroup, so that the parent's limits still apply.
func newMemoryGroup(name string, mib int) (*memoryGroup, error) {
	parent, second, err := memoryParent()
	if err != nil {
		return nil, err
	}
	folder, err := os.MkdirTemp(parent, "rowan-"+name+"-")
	if err != nil {
		return nil, fmt.Errorf("a memory limit requires root and a writable cgroup: %w", err)
	}
	files := groupFiles[second]
	g := &memoryGroup{folder, filepath.Join(folder, files.events)}
	limit := strconv.Itoa(mib << 20)
	err = os.WriteFile(filepath.Join(folder, files.limit), []byte(limit), 0o600)
	swap := limit
	if second {
		swap = "0"
	}
	if unlimited := os.WriteFile(filepath.Join(folder, files.swap), []byte(swap), 0o600); !errors.Is(unlimited, os.ErrNotExist) {
		err = errors.Join(err, unlimited)
	}
	if err != nil {
		g.remove()
		return nil, err
	}
	return g, nil
}

// memoryParent returns the directory of this process's cgroup, and whether it uses cgroup v2.
func memoryParent() (folder string, second bool, err error) {
	text, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", false, err
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if fields[1] == "memory" {
			return filepath.Join("/sys/fs/cgroup/memory", fields[2]), false, nil
		}
		if fields[0] == "0" {
			folder = filepath.Join("/sys/fs/cgroup", fields[2])
		}
	}
	return folder, true, nil
}

// enter wraps a command so that it is in the cgroup before it starts, because a JVM reads its
// limits at startup.
func (g *memoryGroup) enter(arguments []string) []string {
	return append([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, filepath.Join(g.folder, "cgroup.procs")}, arguments...)
}

// kills returns the number of processes in the cgroup that the kernel's OOM killer has terminated.
func (g *memoryGroup) kills() (int, error) {
	text, err := os.ReadFile(g.events)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if count, found := strings.CutPrefix(line, "oom_kill "); found {
			return strconv.Atoi(strings.TrimSpace(count))
		}
	}
	return 0, fmt.Errorf("no oom_kill in %s", g.events)
}

func (g *memoryGroup) remove() { _ = os.Remove(g.folder) }
