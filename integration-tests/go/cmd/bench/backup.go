package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

var backingUp = flag.Bool("backup", false, "measure the overhead of continuous backup to a directory, and the restore time")

// backupInterval is Rowan's default backup interval. Each run of the load generator lasts two
// intervals.
const backupInterval = 10 * time.Second

// createsMax exceeds the number of keys that any server can create in one run. The load generator
// preallocates memory for this many.
const createsMax = 2_000_000

func archiveOf(data string) string { return "file://" + filepath.Join(filepath.Dir(data), "archive") }

var backedUp = system{"with a backup", false, func(data, address, database string) []string {
	return rowanWith("", "--backup-url="+archiveOf(data)).command(data, address, database)
}}

// measureBackup compares servers with and without continuous backup.
func measureBackup(size sizes) error {
	selected := []system{rowanWith("without"), backedUp}
	results := results{}
	if err := measureBackedUpWrites(selected, results); err != nil {
		return err
	}
	if err := measureRestores(selected, size, results); err != nil {
		return err
	}
	var text strings.Builder
	fmt.Fprintf(&text, "%s\n\nValues are 1 KiB. The restored store has %d keys. Results are medians of %d runs; latencies are p50 / p99.\n\n", machine(), size.million, *rounds)
	writeRows(&text, selected, results, selected[0].name)
	return report(text.String())
}

func measureBackedUpWrites(selected []system, r results) error {
	var servers []*instance
	for _, s := range selected {
		i, _, err := open(s)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		defer i.close()
		servers = append(servers, i)
	}
	// The first round is a warm-up.
	for round := range *rounds + 1 {
		for _, i := range servers {
			prefix := fmt.Sprintf("/registry/load/%d/", round)
			lines, err := i.loadFor(int(2*backupInterval.Seconds()), "create", prefix, 64, createsMax, 0, 1024)
			if err != nil {
				return err
			}
			memory, err := i.memory()
			if err != nil {
				return err
			}
			if round > 0 {
				r.add("create-64", i.system.name, sample{lines[0].OpsPerSec, lines[0].P50Ms, lines[0].P99Ms})
				r.add("memory", i.system.name, sample{value: memory})
			}
			if i.system.name == backedUp.name {
				time.Sleep(backupInterval) // otherwise the last upload would slow down the other server
			}
		}
		slices.Reverse(servers)
	}
	return nil
}

// measureRestores times restoring the same store from its archive and from a snapshot.
func measureRestores(selected []system, size sizes, r results) error {
	i, _, err := open(backedUp)
	if err != nil {
		return err
	}
	defer i.close()
	if _, err := i.load("fill", "/registry/kept/", 64, 0, size.million, 1024); err != nil {
		return err
	}
	i.stopServer()
	archive, snapshot := archiveOf(i.data()), filepath.Join(i.folder, "snapshot")
	if _, err := timeCommand("export", snapshot, "--data-dir="+i.data()); err != nil {
		return err
	}
	for n, source := range []string{snapshot, archive} {
		target := filepath.Join(i.folder, "restored")
		took, err := timeCommand("restore", source, "--data-dir="+target)
		if err != nil {
			return err
		}
		r.add("restore", selected[n].name, sample{value: millis(took)})
		if err := os.RemoveAll(target); err != nil {
			return err
		}
	}
	return nil
}

func timeCommand(arguments ...string) (time.Duration, error) {
	command := exec.Command(filepath.Join(*root, "rowan"), arguments...)
	command.Stdout, command.Stderr = os.Stderr, os.Stderr
	began := time.Now()
	err := command.Run()
	return time.Since(began), err
}
