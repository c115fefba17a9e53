package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var large = flag.Int("large", 0, "measure a store that contains this many GiB of large objects")

const (
	// The range of object sizes in bytes, which matches the size of current pods.
	objectMin, objectMax = 10_000, 70_000

	// objects is the number of objects that make up one GiB. Each GiB has its own key prefix.
	objects = 1 << 30 / ((objectMin + objectMax) / 2)

	writers = 32
)

// largeMeasures are the rows of the table. Lower is better for all of them.
var largeMeasures = []row{
	{"fill", "write a GiB", "ms"},
	{"disk", "disk", "MiB"},
	{"start", "start to ready", "ms"},
	{"started", "memory then", "MiB"},
	{"get", "get one object", "ms"},
	{"page", "page of 500 objects", "ms"},
	{"page-peak", "most memory meanwhile", "MiB"},
	{"list", "list of 1 GiB, not in pages", "ms"},
	{"list-peak", "most memory meanwhile", "MiB"},
	{"snapshot", "snapshot", "ms"},
	{"snapshot-peak", "most memory meanwhile", "MiB"},
	{"compaction", "compaction after 1 GiB of updates", "ms"},
	{"compaction-peak", "most memory meanwhile", "MiB"},
	{"after", "memory 10 s later", "MiB"},
}

func measureLarge() error {
	selected, err := choose(systems(), "etcd", "rowan-sqlite")
	if err != nil {
		return err
	}
	results := results{}
	for _, s := range selected {
		fmt.Fprintf(os.Stderr, "bench: %s, %d GiB\n", s.name, *large)
		if err := measureLargeStore(s, results); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nThe store contains %d GiB of objects of %d to %d bytes each. Ratios to etcd are in parentheses. "+
		"Memory is the resident set size, which includes "+
		"reclaimable pages of mapped files (etcd maps its entire database).\n\n", machine(), *large, objectMin, objectMax)
	writeHeader(&b, namesOf(selected)...)
	for _, m := range largeMeasures {
		writeRow(&b, m.title, namesOf(selected), func(name string) string { return cell(results[m.id][name], results[m.id]["etcd"], m.unit) })
	}
	return report(b.String())
}

func measureLargeStore(s system, r results) error {
	i, _, err := open(s)
	if err != nil {
		return err
	}
	defer i.close()
	note := func(id string, value float64) {
		fmt.Fprintf(os.Stderr, "bench:   %s, %.0f\n", id, value)
		r.add(id, s.name, sample{value: value})
	}

	began := time.Now()
	for group := range *large {
		if err = i.writeGroup(group); err != nil {
			return err
		}
	}
	note("fill", milliseconds(time.Since(began))/float64(*large))
	disk, err := i.disk()
	if err != nil {
		return err
	}
	note("disk", disk)

	i.stopServer()
	ready, err := i.startServer()
	if err != nil {
		return err
	}
	note("start", milliseconds(ready))
	memory, err := i.memory()
	if err != nil {
		return err
	}
	note("started", memory)

	newest, err := i.listGroup(1) // also opens files and connections before the measurement
	if err != nil {
		return err
	}
	for _, step := range []struct {
		id string
		do func() error
	}{
		{"get", func() error { _, err := i.listGroup(1); return err }},
		{"page", func() error { _, err := i.listGroup(500); return err }},
		{"list", func() error { _, err := i.listGroup(objects); return err }},
		{"snapshot", func() error { return saveSnapshot(context.Background(), &cluster{members: []*instance{i}}) }},
		{"", func() error { return i.writeGroup(0) }},
		{"compaction", func() error { return i.compact(newest + objects) }},
	} {
		peak, err := i.peak()
		if err != nil {
			return err
		}
		began := time.Now()
		if err := step.do(); err != nil {
			return fmt.Errorf("%s: %w", step.id, err)
		}
		took := time.Since(began)
		most, err := peak()
		if err != nil {
			return err
		}
		if step.id != "" {
			note(step.id, milliseconds(took))
			note(step.id+"-peak", most)
		}
	}
	time.Sleep(settle)
	if memory, err = i.memory(); err != nil {
		return err
	}
	note("after", memory)
	return nil
}

func milliseconds(d time.Duration) float64 { return d.Seconds() * 1000 }

func groupPrefix(group int) string { return fmt.Sprintf("/registry/pods/%03d/", group) }

// writeGroup writes one GiB of objects.
func (i *instance) writeGroup(group int) error {
	client, err := i.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	var next atomic.Int64
	failures := make(chan error, writers)
	var all sync.WaitGroup
	for writer := range writers {
		all.Go(func() {
			random := rand.New(rand.NewPCG(uint64(group), uint64(writer)))
			object := make([]byte, objectMax)
			for n := range object {
				object[n] = byte(random.Uint32())
			}
			for n := next.Add(1); n <= objects; n = next.Add(1) {
				size := objectMin + random.IntN(objectMax-objectMin+1)
				if _, err := client.Put(context.Background(), fmt.Sprintf("%s%08d", groupPrefix(group), n), string(object[:size])); err != nil {
					failures <- err
					return
				}
			}
		})
	}
	all.Wait()
	close(failures)
	return <-failures
}

// listGroup reads objects from the first group in a single response, and returns the current
// revision.
func (i *instance) listGroup(limit int) (int64, error) {
	client, err := i.dial()
	if err != nil {
		return 0, err
	}
	defer client.Close()
	answer, err := client.Get(context.Background(), groupPrefix(0), clientv3.WithPrefix(), clientv3.WithLimit(int64(limit)))
	if err != nil {
		return 0, err
	}
	if len(answer.Kvs) != limit {
		return 0, fmt.Errorf("list returned %d keys; want %d", len(answer.Kvs), limit)
	}
	return answer.Header.Revision, nil
}

func (i *instance) compact(revision int64) error {
	client, err := i.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = client.Compact(context.Background(), revision, clientv3.WithCompactPhysical())
	return err
}

// peak resets the server's peak memory usage, and returns a function that reads the new peak.
func (i *instance) peak() (func() (float64, error), error) {
	reset := fmt.Sprintf("/proc/%d/clear_refs", i.server.command.Process.Pid)
	return func() (float64, error) { return i.status("VmHWM:") }, os.WriteFile(reset, []byte("5"), 0)
}
