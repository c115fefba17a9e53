package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestMemoryIsTheLowestOfAllLimits(t *testing.T) {
	for _, c := range []struct {
		groups, file, limit string
		want                int64
	}{
		{"0::/a/b\n", "a/b/memory.max", "134217728", 128},
		{"0::/a/b\n", "a/memory.max", "134217728", 128},
		{"0::/\n", "memory.max", "134217728", 128},
		{"0::/a/b\n", "a/b/memory.max", "max", 1024},
		{"0::/a/b\n", "c/memory.max", "134217728", 1024},
		{"5:cpu:/\n4:memory:/docker/1\n", "memory/memory.limit_in_bytes", "268435456", 256},
		{"4:memory:/a\n", "memory/a/memory.limit_in_bytes", "9223372036854771712", 1024},
	} {
		root := fstest.MapFS{
			"proc/meminfo":            {Data: []byte("MemTotal:  1048576 kB\nMemFree: 1 kB\n")},
			"proc/self/cgroup":        {Data: []byte(c.groups)},
			"sys/fs/cgroup/" + c.file: {Data: []byte(c.limit + "\n")},
		}
		if got := memoryMiB(root); got != c.want {
			t.Errorf("%v: %d MiB", c, got)
		}
	}
}

func TestProfileFollowsTheMemoryUnlessItIsChosen(t *testing.T) {
	const small = "@/opt/rowan/lib/small.options -XX:MinRAMPercentage="
	for _, c := range []struct {
		profile, javaOpts string
		memoryMiB         int64
		want              string
	}{
		{"", "", 128, small + "28"},
		{"", "-Xmx90m", 256, small + "50"},
		{"", "", 257, ""},
		{"", "-XX:-UseG1GC -XX:+UseZGC", 128, ""},
		{"default", "", 128, ""},
		{"small", "", 4096, small + "50"},
	} {
		flags, err := profileFlags("alone", c.profile, c.javaOpts, c.memoryMiB)
		if got := strings.Join(flags, " "); err != nil || got != c.want {
			t.Errorf("%v: %q, %v", c, got, err)
		}
	}
	for memoryMiB, want := range map[int64]string{256: small + "45", 383: small + "50", 384: ""} {
		if flags, _ := profileFlags("quorum", "", "", memoryMiB); strings.Join(flags, " ") != want {
			t.Errorf("a member with %d MiB: %q", memoryMiB, flags)
		}
	}
	if _, err := profileFlags("alone", "tiny", "", 128); err == nil || !strings.Contains(err.Error(), "ROWAN_PROFILE") {
		t.Errorf("an unknown profile gave %v", err)
	}
}

func TestSelectedCollectorReplacesThatOfTheProfile(t *testing.T) {
	for javaOpts, want := range map[string]string{
		"-Xmx90m":            "-Xmx90m",
		"-XX:+UseParallelGC": "-XX:-UseG1GC -XX:-UseSerialGC -XX:NewSize=4m -XX:+UseParallelGC",
	} {
		if got := strings.Join(userFlags(javaOpts), " "); got != want {
			t.Errorf("%q: %q", javaOpts, got)
		}
	}
}
