package main

import (
	"bytes"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
)

// processMiB is the memory that the smallest Rowan process needs.
const processMiB = 96

var anonymousKiB = regexp.MustCompile(`RssAnon:\s*(\d+)`)

// remainingMiB returns the part of the container's memory that other Rowan processes leave to this
// one. It fails if that is too little, because the kernel would then kill the largest process, which
// is the server.
func remainingMiB(root fs.FS, memoryMiB int64) (int64, error) {
	own, _ := fs.ReadFile(root, "proc/self/cgroup")
	processes, _ := fs.Glob(root, "proc/[0-9]*")
	var used int64
	for _, process := range processes {
		line, _ := fs.ReadFile(root, process+"/cmdline")
		group, _ := fs.ReadFile(root, process+"/cgroup")
		if !bytes.Contains(line, []byte("\x00"+mainClass+"\x00")) || !bytes.Equal(group, own) {
			continue
		}
		var kib int64
		status, _ := fs.ReadFile(root, process+"/status")
		if found := anonymousKiB.FindSubmatch(status); found != nil {
			kib, _ = strconv.ParseInt(string(found[1]), 10, 64)
		}
		// A process that has just started is still growing.
		used += max(kib>>10, processMiB)
	}
	if used > 0 && memoryMiB-used < processMiB {
		return 0, fmt.Errorf("this container's %d MiB of memory are not enough for another Rowan process, and the "+
			"kernel could kill the server: run the command in a separate container, or through kubectl port-forward",
			memoryMiB)
	}
	return memoryMiB - used, nil
}
