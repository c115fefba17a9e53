package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"
)

var idle = flag.Bool("idle", false, "measure each server's resource usage with one idle kube-apiserver")

const (
	// idleSettle is the delay between kube-apiserver becoming ready and the start of the
	// measurement. idleSeconds is the default for -seconds.
	idleSettle  = 90 * time.Second
	idleSeconds = 60
)

// measureIdle measures the resources that the store of a small, idle cluster uses. If one system
// fails, the others are still measured.
func measureIdle() error {
	selected, err := choose(systems())
	if err != nil {
		return err
	}
	own, err := newAuthority()
	if err != nil {
		return err
	}
	window := time.Duration(cmp.Or(*seconds, unlessQuick(idleSeconds, 2))) * time.Second
	r := results{}
	var failures []error
	for _, s := range selected {
		fmt.Fprintf(os.Stderr, "bench: %s\n", s.name)
		if err := measureIdleStore(s, own, window, r); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", s.name, err))
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nEach server serves one idle kube-apiserver for %.0f s. Ratios to etcd are in parentheses. "+
		"The database server's memory, CPU time and writes are not included.\n\n", machine(), window.Seconds())
	writeRows(&b, selected, r, "etcd")
	return errors.Join(append(failures, report(b.String()))...)
}

func measureIdleStore(s system, own *authority, window time.Duration, r results) error {
	i, _, err := open(s)
	if err != nil {
		return err
	}
	defer i.close()
	a, err := startApiserver(i, own)
	if err != nil {
		return err
	}
	defer a.stop(os.Kill)
	time.Sleep(unlessQuick(idleSettle, time.Second))
	first, err := i.usage()
	if err != nil {
		return err
	}
	time.Sleep(window)
	last, err := i.usage()
	if err = errors.Join(err, a.ready()); err != nil {
		return err
	}
	r.add("anonymous", s.name, sample{value: last.anonymous})
	r.add("idle-processor", s.name, sample{value: millis(last.processor-first.processor) / window.Seconds()})
	if !s.database {
		r.add("written", s.name, sample{value: (last.written - first.written) * 24 / window.Hours()})
	}
	return nil
}

// usage is a server's current anonymous memory, and its disk writes and CPU time since startup.
type usage struct {
	anonymous, written float64 // MiB
	processor          time.Duration
}

func (i *instance) usage() (usage, error) {
	anonymous, err := i.status("RssAnon:")
	written, unread := i.procNumber("io", "write_bytes:")
	processor, failed := i.processor()
	return usage{anonymous, written / (1 << 20), processor}, cmp.Or(i.end(), errors.Join(err, unread, failed))
}
