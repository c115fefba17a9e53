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

var keeping = flag.Bool("history", false, "measure the overhead of retaining history")

// collected is how long the server needs to reclaim the memory that its last writes used.
const collected = time.Minute

// leftRevisions is the number of revisions that each compaction retains. It is small so that
// pruning continues during the measurement.
const leftRevisions = 2_000

// turns is the number of times that a round repeats each workload. A single pair of runs can differ
// by 20% even if both servers do the same work.
const turns = 2

// loneTurns is the number of short single-client runs in each repetition.
const loneTurns = 10

func rowanWith(name string, flags ...string) system {
	return system{name, false, func(data, address, _ string) []string {
		return append([]string{filepath.Join(*root, "rowan"), "--data-dir=" + data, "--listen-client-urls=http://" + address, quota}, flags...)
	}}
}

// measureHistory compares a server that deletes pruned rows with one that retains them as history.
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
	fmt.Fprintf(&text, "%s\n\nThe store has %d keys of 1 KiB. Each compaction retains %d revisions. "+
		"Results are medians of at least %d runs; latencies are p50 / p99.\n\n",
		machine(), size.memoryKeys, leftRevisions, (*rounds)*turns)
	writeRows(&text, selected, results, selected[0].name)
	return report(text.String())
}

// writes describes one run of the load generator. Runs without an id only prepare for later runs,
// and aren't reported.
type writes struct {
	id, workloads, prefix string
	clients, n, keys      int
	compacted             bool // compact every second, so that pruning runs during the writes
}

// measureInTurns runs each workload on the servers back to back, because the machine's speed varies
// within minutes by more than the cost of retaining history.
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
		// A single client is limited by the disk, whose speed varies from second to second.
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
		// The order alternates because the disk is still busy when the second server runs.
		slices.Reverse(servers)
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

// measureWrites runs one workload, and returns once the compacted rows have been deleted or moved
// to the history. Otherwise pruning them would slow down the next workload.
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
