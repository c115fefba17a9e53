package main

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var flooding = flag.Bool("flood", false, "measure a Kubernetes cluster's writes while one client floods the store")

const (
	floodQuota, floodValue, floodClients = 128 << 20, 100_000, 32
	floodPrefix                          = "/registry/example.com/reports/"
)

// flood describes the keys that a runaway controller writes.
type flood struct {
	name string
	key  func(n int64) string
}

var floods = []flood{
	{"new objects", func(n int64) string { return fmt.Sprintf("%steam-a/report-%d", floodPrefix, n) }},
	{"one object", func(int64) string { return floodPrefix + "team-a/report" }},
	{"many namespaces", func(n int64) string { return fmt.Sprintf("%steam-%d/report-%d", floodPrefix, n%1000, n) }},
}

// floodTimes contains the durations of the warm-up, of the flood (which tries to write ten times
// the quota) and of the recovery, and the compaction interval.
type floodTimes struct{ warm, flood, recovery, compact time.Duration }

func floodFlags(s system) []string {
	flags := []string{"--quota-backend-bytes=" + strconv.Itoa(floodQuota)}
	if !strings.HasPrefix(s.name, "etcd") {
		flags = append(flags, "--quota-policy=fair")
	}
	return flags
}

func measureFloods() error {
	selected, err := choose(subjects(systems()), "etcd", "rowan-sqlite", "rowan-postgres", "rowan-quorum")
	if err != nil {
		return err
	}
	var b strings.Builder
	writeHeader(&b, "flood", "failed renewals", "their p99", "other failed writes", "peak size", "recovery")
	for _, s := range selected {
		for _, f := range floods {
			fmt.Fprintf(os.Stderr, "bench: %s, %s\n", s.name, f.name)
			cells, err := f.measure(s)
			if err != nil {
				return fmt.Errorf("%s, %s: %w", s.name, f.name, err)
			}
			fmt.Fprintf(os.Stderr, "bench:   %s\n", cells)
			fmt.Fprintf(&b, "| %s | %s | %s |\n", s.name, f.name, cells)
		}
	}
	return report(b.String())
}

// openForFlood starts the system under test. A system that runs on PostgreSQL is started with two
// instances.
func openForFlood(s subject) (*cluster, func(), error) {
	for _, each := range systems() {
		if each.name == s.name && each.database {
			shared, err := openShare(each, 2)
			if err != nil {
				return nil, nil, err
			}
			return &cluster{members: shared.servers}, shared.close, nil
		}
	}
	c, err := s.open()
	return c, func() { c.discard() }, err
}

func (f flood) measure(s subject) (string, error) {
	times := unlessQuick(floodTimes{15 * time.Second, 40 * time.Second, 25 * time.Second, 10 * time.Second},
		floodTimes{time.Second, 2 * time.Second, 3 * time.Second, time.Second})
	c, discard, err := openForFlood(s)
	if err != nil {
		return "", err
	}
	defer discard()
	var clients []*clientv3.Client
	for _, member := range c.members {
		client, err := member.dial()
		if err != nil {
			return "", err
		}
		defer client.Close()
		clients = append(clients, client)
	}
	command := c.all().loadCommand("-workloads=cluster", "-every=1h", "-nodes", unlessQuick("5000", "100"),
		"-warm="+times.warm.String(), "-compact="+times.compact.String(), "-pod-life="+times.compact.String(),
		"-seconds", strconv.Itoa(int((times.flood + times.recovery).Seconds())))
	command.Stderr = os.Stderr
	output, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		return "", err
	}
	defer func() { _, _ = command.Process.Kill(), command.Wait() }()
	lines := readPeriods(output)
	<-lines // wait for the warm-up to finish
	ctx, cancel := context.WithTimeout(context.Background(), times.flood+times.recovery)
	defer cancel()
	peak := make(chan int64, 1)
	go func() { peak <- peakSize(ctx, clients[0]) }()
	offered := f.offer(ctx, clients, times.flood)
	recovery := f.recover(ctx, clients[0])
	for p := range lines {
		if p.Workload == "cluster-total" {
			fmt.Fprintf(os.Stderr, "bench:   offered %.1f times the quota; first error: %s\n", float64(offered)/floodQuota, p.FirstError)
			return fmt.Sprintf("%d | %.0f ms | %d | %d MiB | %s", p.FailedRenewals, p.RenewalP99Ms,
				p.Failed+p.Skipped-p.FailedRenewals, <-peak>>20, recovery), nil
		}
	}
	return "", errors.New("the load command exited without a result")
}

// offer sends ten times the quota at a steady rate, or as fast as the server responds if that is
// slower. It returns the number of bytes sent.
func (f flood) offer(ctx context.Context, clients []*clientv3.Client, within time.Duration) int64 {
	value := make([]byte, floodValue)
	rand.Read(value)
	puts, began := unlessQuick[int64](10*floodQuota/floodValue, 100), time.Now()
	var next, sent atomic.Int64
	var all sync.WaitGroup
	for id := range floodClients {
		all.Go(func() {
			for n := next.Add(1); n <= puts && time.Since(began) < within+time.Second; n = next.Add(1) {
				time.Sleep(time.Until(began.Add(within * time.Duration(n) / time.Duration(puts))))
				_, _ = clients[id%len(clients)].Put(ctx, f.key(n), string(value))
				sent.Add(floodValue)
			}
		})
	}
	all.Wait()
	return sent.Load()
}

// recover deletes the flood's keys, and measures how long it takes until the flooding client can
// write again. It doesn't disarm any alarm.
func (f flood) recover(ctx context.Context, client *clientv3.Client) string {
	began := time.Now()
	_, err := client.Delete(ctx, floodPrefix, clientv3.WithPrefix())
	for ; err == nil && ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		if _, refused := client.Put(ctx, f.key(0), strings.Repeat("x", floodValue)); refused == nil {
			return fmt.Sprintf("%.0f s", time.Since(began).Seconds())
		}
	}
	return "none"
}

// peakSize polls a server until the context is done, and returns the largest database size in use
// that it reported.
func peakSize(ctx context.Context, client *clientv3.Client) (peak int64) {
	for ; ctx.Err() == nil; time.Sleep(250 * time.Millisecond) {
		if status, err := client.Status(ctx, client.Endpoints()[0]); err == nil {
			peak = max(peak, status.DbSizeInUse)
		}
	}
	return peak
}
