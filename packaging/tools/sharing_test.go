package main

import (
	"fmt"
	"testing"
	"testing/fstest"
)

func TestCommandGetsOnlyTheMemoryThatTheServerLeaves(t *testing.T) {
	const server = "java\x00" + mainClass + "\x00"
	for _, c := range []struct {
		line, group              string
		usedMiB, memoryMiB, want int64
	}{
		{server, "0::/\n", 300, 1024, 724},
		{server, "0::/\n", 10, 192, 96},
		{server, "0::/\n", 70, 128, 0},
		{server, "0::/\n", 950, 1024, 0},
		{server, "0::/../other\n", 950, 1024, 1024},
		{"sh\x00", "0::/\n", 5, 64, 64},
	} {
		root := fstest.MapFS{
			"proc/self/cgroup": {Data: []byte("0::/\n")},
			"proc/1/cgroup":    {Data: []byte(c.group)},
			"proc/1/cmdline":   {Data: []byte(c.line)},
			"proc/1/status":    {Data: fmt.Appendf(nil, "RssAnon:\t %d kB\n", c.usedMiB<<10)},
		}
		if got, err := remainingMiB(root, c.memoryMiB); got != c.want || (err != nil) != (c.want == 0) {
			t.Errorf("%v: %d MiB, %v", c, got, err)
		}
	}
}
