package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"
)

var smallMachine = flag.Bool("small", false, "measure each server under the memory limit set by -memory")

// measureSmallMachine measures how each server performs under a tight memory limit. An OOM kill is
// reported as a result, not as an error.
func measureSmallMachine(size sizes) error {
	selected, err := choose(systems(), "etcd", "rowan-sqlite")
	if err != nil {
		return err
	}
	own, err := newAuthority()
	if err != nil {
		return err
	}
	parts := []struct {
		during  string
		measure func(*instance, results) error
	}{
		{"kube-apiserver's first minute", func(i *instance, r results) error { return i.serveApiserver(own, r) }},
		{"the creates and lists", func(i *instance, r results) error { return i.createAndList(size, r) }},
	}
	r, notes := results{}, ""
	for round := range *rounds {
		for _, s := range selected {
			fmt.Fprintf(os.Stderr, "bench: round %d of %d, %s\n", round+1, *rounds, s.name)
			for _, part := range parts {
				killed, err := underLimit(s, func(i *instance) error { return part.measure(i, r) })
				if killed {
					notes += fmt.Sprintf("\nThe kernel killed %s during %s of round %d.\n", s.name, part.during, round+1)
				} else if err != nil {
					return fmt.Errorf("%s: %w", s.name, err)
				}
			}
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nEach server is limited to %d MiB of memory. Results are medians of %d rounds; latencies are p50 / p99. "+
		"Ratios to etcd are in parentheses.\n\n",
		machine(), *limit, *rounds)
	writeRows(&b, selected, r, "etcd")
	return report(b.String() + notes)
}

// underLimit runs a measurement on a fresh store.
func underLimit(s system, measure func(*instance) error) (killed bool, err error) {
	i, _, err := open(s)
	if err != nil {
		return false, err
	}
	defer i.close()
	err = measure(i)
	kills, unread := i.group.kills()
	return kills > 0, errors.Join(err, unread)
}

func (i *instance) serveApiserver(own *authority, r results) error {
	peak, err := i.peakDuring(func() error {
		began := time.Now()
		a, err := startApiserver(i, own)
		if err != nil {
			return err
		}
		defer a.stop(os.Kill)
		r.add("apiserver-ready", i.system.name, sample{value: millis(time.Since(began))})
		time.Sleep(time.Until(began.Add(unlessQuick(time.Minute, 0))))
		return a.ready()
	})
	if err == nil {
		r.add("apiserver-peak", i.system.name, sample{value: peak})
	}
	return err
}

func (i *instance) createAndList(size sizes, r results) error {
	run := func(id string, arguments ...string) error {
		lines, err := i.runLoad(append(arguments, "-workloads", strings.TrimPrefix(id, "small-"))...)
		if err == nil {
			r.add(id, i.system.name, sample{lines[0].OpsPerSec, lines[0].P50Ms, lines[0].P99Ms})
		}
		return err
	}
	peak, err := i.peakDuring(func() error {
		if err := run("small-create", "-clients=64", fmt.Sprint("-n=", size.memoryKeys)); err != nil {
			return err
		}
		return run("small-list", "-clients=1", "-conns=1", "-n=20", "-page=10000")
	})
	if err == nil {
		r.add("small-peak", i.system.name, sample{value: peak})
	}
	return err
}

// peakDuring runs a task, and returns the server's peak anonymous memory during it, in MiB.
func (i *instance) peakDuring(task func() error) (peak float64, err error) {
	done := make(chan error)
	go func() { done <- task() }()
	for ticks := time.Tick(memoryGap / 5); ; {
		select {
		case err := <-done:
			return peak, err
		case <-ticks:
			// The error is ignored because the task fails anyway if the server has exited.
			anonymous, _ := i.status("RssAnon:")
			peak = max(peak, anonymous)
		}
	}
}
