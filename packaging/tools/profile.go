package main

import (
	"fmt"
	"io/fs"
	"math"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// These values match those in launch.sh, where they are explained.
var smallMiB = map[string]int64{"alone": 256, "quorum": 383}
var outsideHeapMiB = map[string]int64{"alone": 93, "quorum": 141}

var namesCollector = regexp.MustCompile(`-XX:[+-]Use\w+GC\b`)
var selectsCollector = regexp.MustCompile(`-XX:\+Use\w+GC\b`)

// userFlags returns the JVM flags in ROWAN_JAVA_OPTS. If they select a garbage collector, the
// profile's collector is disabled first, because the JVM refuses to start with two.
func userFlags(javaOpts string) []string {
	// With these two collectors, the default young generation would leave no room for the class
	// cache's objects.
	if strings.Contains(javaOpts, "-XX:+UseSerialGC") || strings.Contains(javaOpts, "-XX:+UseParallelGC") {
		javaOpts = "-XX:NewSize=4m " + javaOpts
	}
	if selectsCollector.MatchString(javaOpts) {
		javaOpts = "-XX:-UseG1GC -XX:-UseSerialGC " + javaOpts
	}
	return strings.Fields(javaOpts)
}

// profileFlags returns the JVM flags for the profile that ROWAN_PROFILE specifies or, if it is
// unset, for the profile that suits the available memory.
func profileFlags(kind, profile, javaOpts string, memoryMiB int64) ([]string, error) {
	if profile != "" && profile != "small" && profile != "default" {
		return nil, fmt.Errorf("ROWAN_PROFILE must be small or default, not %q", profile)
	}
	if profile == "default" || profile == "" && (memoryMiB > smallMiB[kind] || namesCollector.MatchString(javaOpts)) {
		return nil, nil
	}
	percent := min(50, max(25, 100-outsideHeapMiB[kind]*100/max(1, memoryMiB)))
	return []string{"@" + home + "/lib/small.options", fmt.Sprint("-XX:MinRAMPercentage=", percent)}, nil
}

// memoryMiB returns the host's memory or, if lower, the lowest memory limit of this process's
// cgroup and its ancestors.
func memoryMiB(root fs.FS) int64 {
	read := func(name string) string {
		text, _ := fs.ReadFile(root, name)
		return string(text)
	}
	least := int64(math.MaxInt32)
	if fields := strings.Fields(read("proc/meminfo")); len(fields) > 1 {
		if kib, err := strconv.ParseInt(fields[1], 10, 64); err == nil {
			least = kib >> 10
		}
	}
	for line := range strings.Lines(read("proc/self/cgroup")) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		mount, file := "sys/fs/cgroup", "memory.max"
		if controllers == "memory" {
			mount, file = "sys/fs/cgroup/memory", "memory.limit_in_bytes"
		} else if controllers != "" {
			continue
		}
		for group = path.Clean("/" + group); ; group = path.Dir(group) {
			if bytes, err := strconv.ParseInt(strings.TrimSpace(read(path.Join(mount, group, file))), 10, 64); err == nil {
				least = min(least, bytes>>20)
			}
			if group == "/" {
				break
			}
		}
	}
	return least
}
