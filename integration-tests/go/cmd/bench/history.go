package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var keeping = flag.Bool("history", false, "measure what a history costs instead")

// collected is how long the server takes to collect what its last writes left in memory.
const collected = time.Minute

// leftRevisions is how many revisions each compaction leaves: pruning goes on while the server is measured.
const leftRevisions = 2_000

// turns is how often a round repeats each workload. One pair of runs can differ by a fifth where both servers do the same.
const turns = 2

// loneTurns is how many short runs of a lone client each turn has.
const loneTurns = 10

func rowanWith(name string, flags ...string) system {
	return system{name, false, func(data, address, _ string) []string {
		return append([]string{filepath.Join(*root, "rowan"), "--data-dir=" + data, "--listen-client-urls=http://" + address, quota}, flags...)
	}}
}

// measureHistory compares a server that deletes what it prunes with one that keeps it.
func measureHistory(size sizes) error {
	selected := []system{rowanWith("without"), rowanWith("with a history", "--history-retention=24h", "--history-quota-bytes=34359738368")}
	results := results{}
	for round := range *rounds {
		fmt.Fprintf(os.Stderr, "bench: round %d of %d\n", round+1, *rounds)
		if err := measureInTurns(selected, size, results); err != nil {
			return err
		}
	}
	var text strings.Builder
	fmt.Fprintf(&text, "%s\n\n%d keys of 1 KiB. A compaction leaves %d revisions. Median of at least %d runs, latencies p50 / p99.\n\n",
		machine(), size.memoryKeys, leftRevisions, (*rounds)*turns)
	writeRows(&text, selected, results, selected[0].name)
	return report(text.String())
}

// writes are one run of load. Those without an id prepare the next ones, and aren't shown.
type writes struct {
	id, workloads, prefix string
	clients, n, keys      int
	compacted             bool // each second, so that the rows move while the writes are measured
}

// measureInTurns gives each workload to one server right after the other. A machine's speed changes within minutes by more
// than a history costs.
func measureInTurns(selected []system, size sizes, r results) error {
	var servers []*instance
	for _, s := range selected {
		i, _, err := open(s)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		defer i.close()
		servers = append(servers, i)
	}
	workloads := []writes{
		{"", "fill", "/registry/kept/", 64, 0, size.memoryKeys, false},
		{"", "create,update,delete", "/registry/warm/", 64, size.warm / 2, 0, true},
	}
	for range turns {
		workloads = append(workloads,
			writes{"create-64", "create", "/registry/load/", 64, 3 * size.ops, 0, false},
			writes{"update-64", "update", "/registry/load/", 64, size.ops, 0, false},
			writes{"compacted-update-64", "update", "/registry/load/", 64, 2 * size.ops, 0, true},
			writes{"delete-64", "delete", "/registry/load/", 64, size.ops, 0, false},
			writes{"compacted-delete-64", "delete", "/registry/load/", 64, 2 * size.ops, 0, true},
			writes{"compacted-update-1", "update", "/registry/kept/", 1, 2 * size.lone, 0, true})
		// A lone client waits for the disk, whose speed changes within seconds.
		for range loneTurns {
			workloads = append(workloads, writes{"create-1", "create", "/registry/lone/", 1, size.lone / 5, 0, false})
		}
	}
	for _, w := range workloads {
		for _, i := range servers {
			if err := i.measureWrites(w, r); err != nil {
				return fmt.Errorf("%s: %w", i.system.name, err)
			}
		}
		slices.Reverse(servers) // the second one finds the disk busy
	}
	time.Sleep(collected)
	for _, i := range servers {
		memory, err := i.memory()
		if err != nil {
			return err
		}
		r.add("memory", i.system.name, sample{value: memory})
	}
	return nil
}

// measureWrites returns once the compacted rows are deleted, or in the history. Otherwise the next workload would pay for
// them.
func (i *instance) measureWrites(w writes, r results) error {
	client, err := i.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	stop, compacted := make(chan struct{}), make(chan error, 1)
	if w.compacted {
		go func() { compacted <- compactEachSecond(client, stop) }()
	} else {
		close(compacted)
	}
	lines, err := i.load(w.workloads, w.prefix, w.clients, w.n, w.keys, 1024)
	close(stop)
	if err = errors.Join(err, <-compacted); err != nil {
		return err
	}
	r.add(w.id, i.system.name, sample{lines[0].OpsPerSec, lines[0].P50Ms, lines[0].P99Ms})
	ended := time.Now()
	err = compact(client, clientv3.WithCompactPhysical())
	r.add("pruned-"+w.id, i.system.name, sample{value: millis(time.Since(ended))})
	return err
}

func compactEachSecond(client *clientv3.Client, stop <-chan struct{}) error {
	for ticks := time.Tick(time.Second); ; {
		select {
		case <-stop:
			return nil
		case <-ticks:
		}
		if err := compact(client); err != nil {
			return err
		}
	}
}

func compact(client *clientv3.Client, options ...clientv3.CompactOption) error {
	newest, err := client.Get(context.Background(), "/", clientv3.WithCountOnly())
	if err != nil || newest.Header.Revision <= leftRevisions {
		return err
	}
	_, err = client.Compact(context.Background(), newest.Header.Revision-leftRevisions, options...)
	if err != nil && !strings.Contains(err.Error(), "has been compacted") {
		return err
	}
	return nil
}
