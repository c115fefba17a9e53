package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

var (
	minutes  = flag.Int("soak", 0, "measure each system for this many minutes under a simulated kube-apiserver load")
	keys     = flag.Int("keys", 20_000, "with -soak: number of keys in the store")
	value    = flag.Int("value", 1024, "with -soak: size of a value in bytes")
	rate     = flag.Int("rate", 2000, "with -soak: updates per second")
	watchers = flag.Int("watchers", 500, "with -soak: number of watchers")
	together = flag.Bool("together", false, "with -soak: run all systems concurrently")
	eventful = flag.Bool("events", false, "with -soak: trigger a snapshot, a compaction, a defragmentation and, with -tls, a certificate rotation during the run")
)

// answers contains the latency statistics that the load command prints for one kind of request, or
// for watch events.
type answers struct {
	Ops     int               `json:"ops"`
	P50Ms   float64           `json:"p50Ms"`
	P99Ms   float64           `json:"p99Ms"`
	MaxMs   float64           `json:"maxMs"`
	Longest map[int64]float64 `json:"longest"` // keyed by second
}

// moment is the load command's output for one interval, plus the servers' resource usage at the end
// of that interval.
type moment struct {
	Workload   string  `json:"workload"`
	Seconds    float64 `json:"seconds"`
	Updates    answers `json:"updates"`
	Lists      answers `json:"lists"`
	Events     answers `json:"events"`
	Late       answers `json:"late"`
	Refused    int     `json:"refused"`
	Errors     int     `json:"errors"`
	FirstError string  `json:"firstError"`

	memory, largest, anonymous, disk float64 // MiB; memory is summed over all members
	collecting                       float64 // total GC pause time, in seconds
}

// history contains all measurements of one system under test.
type history struct {
	name    string
	members int
	start   time.Time // when the load started
	kills   int       // the number of OOM kills
	marks   []mark
	moments []moment
	total   moment
}

func soak() error {
	// kine is excluded because it can't sustain this load.
	selected, err := choose(subjects(slices.DeleteFunc(systems(), isKine)), "etcd", "rowan-sqlite", "rowan-postgres")
	if err != nil {
		return err
	}
	rows, err := createRows(soakFile(".csv"))
	if err != nil {
		return err
	}
	defer rows.file.Close()
	// An interrupted run still cleans up and prints its partial results.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var histories []*history
	failures := make([]error, len(selected))
	var running sync.WaitGroup
	for n, s := range selected {
		if ctx.Err() != nil {
			continue
		}
		h := &history{name: s.name}
		histories = append(histories, h)
		running.Go(func() {
			if err := h.measure(ctx, s, rows); err != nil {
				failures[n] = fmt.Errorf("%s: %w", s.name, err)
			}
		})
		if !*together {
			running.Wait()
		}
	}
	running.Wait()
	histories = slices.DeleteFunc(histories, func(h *history) bool { return len(h.moments) == 0 })
	text := soakTable(histories)
	fmt.Print(text)
	return errors.Join(append(failures,
		os.WriteFile(cmp.Or(*out, soakFile(".md")), []byte(text), 0o644), os.WriteFile(soakFile(".svg"), []byte(plot(soakPanels, histories)), 0o644))...)
}

func soakFile(extension string) string { return resultFile("soak", extension) }

// resultFile returns the path of a result file in the same directory as the table.
func resultFile(mode, extension string) string {
	if *out == "" {
		return filepath.Join(*work, mode+extension)
	}
	return strings.TrimSuffix(*out, filepath.Ext(*out)) + extension
}

// measure puts the system under load, and samples its resource usage whenever the load command
// prints an interval.
func (h *history) measure(ctx context.Context, s subject, rows *rows) (err error) {
	fmt.Fprintf(os.Stderr, "bench: %s, %d minutes\n", s.name, *minutes)
	c, err := s.open()
	if err != nil {
		return err
	}
	defer c.close()
	defer func() { err = errors.Join(err, h.countKills(c)) }()
	h.members = len(c.members)
	command := c.all().loadCommand("-workloads", "fill,soak", "-keys", strconv.Itoa(*keys), "-value", strconv.Itoa(*value),
		"-rate", strconv.Itoa(*rate), "-watchers", strconv.Itoa(*watchers), "-seconds", strconv.Itoa(*minutes*60))
	var text bytes.Buffer
	command.Stderr = &text
	output, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = command.Process.Kill() })()
	failed := h.follow(ctx, json.NewDecoder(output), c, rows)
	if failed != nil && h.total.Workload != "soak-total" {
		_ = command.Process.Kill()
	}
	if err := command.Wait(); err != nil {
		failed = errors.Join(failed, fmt.Errorf("load: %w\n%s", err, text.String()))
	}
	if h.total.Errors > 0 {
		failed = errors.Join(failed, fmt.Errorf("%d operations failed; first error: %s", h.total.Errors, h.total.FirstError))
	}
	return failed
}

// follow consumes the load command's output until it exits, and triggers the operator events
// concurrently.
func (h *history) follow(ctx context.Context, lines *json.Decoder, c *cluster, rows *rows) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	var causing sync.WaitGroup
	var failed error
	for err == nil {
		var m moment
		err = lines.Decode(&m)
		switch {
		case err != nil:
		case m.Workload == "fill", m.Workload == "soak-total":
			h.total = m
		case m.Workload == "soak-interval":
			if h.start.IsZero() {
				h.start = time.Now().Add(-time.Duration(m.Seconds * float64(time.Second)))
				if *eventful {
					causing.Go(func() { failed = h.cause(ctx, c) })
				}
			}
			err = h.add(m, c, rows)
		}
	}
	cancel()
	causing.Wait()
	if err == io.EOF {
		return failed
	}
	return errors.Join(err, failed)
}

// countKills counts OOM kills, and returns an error if the kernel killed any member.
func (h *history) countKills(c *cluster) error {
	for _, member := range c.members {
		if member.group != nil {
			kills, err := member.group.kills()
			if err != nil {
				return err
			}
			h.kills += kills
		}
	}
	if h.kills > 0 {
		return fmt.Errorf("out of memory: the kernel killed %d processes", h.kills)
	}
	return nil
}

func (h *history) add(m moment, c *cluster, rows *rows) error {
	for _, member := range c.members {
		resident, err := member.memory()
		anonymous, failed := member.status("RssAnon:")
		disk, unread := member.disk()
		collecting, unknown := member.collecting()
		if err := errors.Join(err, failed, unread, unknown); err != nil {
			return errors.Join(member.end(), err)
		}
		m.memory, m.largest = m.memory+resident, max(m.largest, resident)
		m.anonymous, m.disk, m.collecting = m.anonymous+anonymous, m.disk+disk, m.collecting+collecting
	}
	h.moments = append(h.moments, m)
	return rows.write(h.name, m)
}
