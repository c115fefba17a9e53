package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

var (
	nodeCounts = flag.String("cluster", "", "simulate the load of Kubernetes clusters with these comma-separated node counts")
	cycle      = flag.Duration("cycle", 0, "with -cluster: pod lifetime and compaction interval (default 2m and 5m, respectively)")
	podBytes   = flag.Int("pod", 0, "with -cluster: size of a pod in bytes (default 8192)")
)

const (
	// clusterSeconds is the default for -seconds. clusterInterval is the period that each table row
	// covers in a long run.
	clusterSeconds  = 30
	clusterInterval = 5 * time.Minute

	// memoryGap is the sampling interval for anonymous memory. Sampling is necessary because Linux
	// doesn't record its peak.
	memoryGap = 100 * time.Millisecond
)

// period is one output line of the load command's cluster workload, plus the resources that the
// servers used during that period.
type period struct {
	Workload   string  `json:"workload"`
	Seconds    float64 `json:"seconds"`
	Latencies  answers `json:"latencies"`
	Writes     int     `json:"writes"`
	BehindMs   float64 `json:"behindMs"`
	Failed     int     `json:"failed"`
	Skipped    int     `json:"skipped"`
	Held       bool    `json:"held"`
	FirstError string  `json:"firstError"`

	FailedRenewals int     `json:"failedRenewals"`
	RenewalP99Ms   float64 `json:"renewalP99Ms"`

	peak, anonymous, disk float64 // MiB, summed over all members; peak is the peak anonymous memory
	wal                   float64 // MiB that PostgreSQL has written
	processor             time.Duration
}

// trial is the measurement of one cluster size on a fresh server.
type trial struct {
	name      string
	nodes     int
	intervals []period
	total     period

	start     int64             // the first measured second, in Unix time
	anonymous map[int64]float64 // MiB, keyed by second
}

// measureNodes finds the largest cluster that each system can sustain. If one system fails, the
// others are still measured.
func measureNodes() error {
	counts, err := parseCounts(*nodeCounts)
	if err != nil {
		return err
	}
	selected, err := choose(subjects(systems()), namesOf(systems())...)
	if err != nil {
		return err
	}
	var trials []trial
	var failures []error
	for _, s := range selected {
		for _, nodes := range counts {
			fmt.Fprintf(os.Stderr, "bench: %s, %d nodes\n", s.name, nodes)
			t := trial{name: s.name, nodes: nodes, anonymous: map[int64]float64{}}
			if err := t.measure(s); err != nil {
				failures = append(failures, fmt.Errorf("%s, %d nodes: %w", s.name, nodes, err))
				t.total = period{FirstError: "the measurement failed"}
			}
			trials = append(trials, t)
			if !t.total.Held {
				break
			}
		}
	}
	return errors.Join(append(failures, report(nodesTable(trials)), plotTrials(trials))...)
}

// plotTrials plots the trials that lasted more than one interval, if there are any.
func plotTrials(trials []trial) error {
	var histories []*history
	for _, t := range trials {
		if len(t.intervals) > 1 {
			histories = append(histories, t.history())
		}
	}
	if len(histories) == 0 {
		return nil
	}
	return os.WriteFile(resultFile("cluster", ".svg"), []byte(plot(clusterPanels, histories)), 0o644)
}

// history converts the trial to a time series, with a data point for each second that had a
// response.
func (t *trial) history() *history {
	h := &history{name: fmt.Sprintf("%s, %d nodes", t.name, t.nodes)}
	for _, p := range t.intervals {
		for _, second := range slices.Sorted(maps.Keys(p.Latencies.Longest)) {
			h.moments = append(h.moments, moment{Seconds: float64(second - t.start),
				Updates: answers{MaxMs: p.Latencies.Longest[second]}, anonymous: t.anonymous[second]})
		}
	}
	return h
}

// parseCounts returns the numbers in ascending order.
func parseCounts(text string) ([]int, error) {
	var counts []int
	for field := range strings.SplitSeq(text, ",") {
		count, err := strconv.Atoi(field)
		if err != nil || count < 1 {
			return nil, fmt.Errorf("-cluster: %q is not a valid node count", field)
		}
		counts = append(counts, count)
	}
	slices.Sort(counts)
	return slices.Compact(counts), nil
}

func countedSeconds() int { return cmp.Or(*seconds, unlessQuick(clusterSeconds, 3)) }

func (t *trial) measure(s subject) error {
	c, err := s.open()
	if err != nil {
		return err
	}
	defer c.discard()
	times := unlessQuick([]string{"-every=" + clusterInterval.String()}, []string{"-every=2s", "-warm=1s", "-compact=1s", "-pod-life=1s"})
	if *cycle > 0 {
		times = append(times, "-compact="+cycle.String(), "-pod-life="+cycle.String())
	}
	if *podBytes > 0 {
		times = append(times, "-pod="+strconv.Itoa(*podBytes))
	}
	command := c.all().loadCommand(append(times, "-workloads=cluster", "-nodes", strconv.Itoa(t.nodes), "-seconds", strconv.Itoa(countedSeconds()))...)
	command.Stderr = os.Stderr
	output, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	defer func() { _, _ = command.Process.Kill(), command.Wait() }()
	return t.follow(output, c)
}

// follow reads the load command's output until the line with the totals, and samples the servers'
// memory while it waits.
func (t *trial) follow(output io.Reader, c *cluster) error {
	lines := readPeriods(output)
	var peak, peakOfAll float64
	var warm period
	for ticks := time.Tick(memoryGap); ; {
		var p period
		open := true
		select {
		case <-ticks:
		case p, open = <-lines:
		}
		if !open {
			return errors.New("the load command exited without a result")
		}
		if err := p.read(c); err != nil {
			return err
		}
		peak, peakOfAll = max(peak, p.anonymous), max(peakOfAll, p.anonymous)
		t.anonymous[time.Now().Unix()] = p.anonymous
		switch p.Workload {
		case "cluster-warm":
			warm, t.start = p, time.Now().Unix()
		case "cluster-interval":
			p.peak, peak = peak, 0
			t.intervals = append(t.intervals, p)
			fmt.Fprintf(os.Stderr, "bench:   %.0f s: %s, %.0f MiB anonymous, %.0f MiB on disk\n", p.Seconds, latencies(p.Latencies), p.peak, p.disk)
		case "cluster-total":
			p.peak, p.processor, p.wal = peakOfAll, p.processor-warm.processor, p.wal-warm.wal
			t.total = p
			return nil
		}
	}
}

func readPeriods(output io.Reader) <-chan period {
	lines := make(chan period)
	go func() {
		defer close(lines)
		for decoder := json.NewDecoder(output); ; {
			var p period
			if decoder.Decode(&p) != nil {
				return
			}
			lines <- p
		}
	}()
	return lines
}

// read sums the members' memory usage. If p is an output line of the load command, it also records
// their CPU time, disk usage and WAL volume.
func (p *period) read(c *cluster) error {
	for _, member := range c.members {
		anonymous, err := member.status("RssAnon:")
		p.anonymous += anonymous
		if err == nil && p.Workload != "" {
			processor, failed := member.processor()
			disk, unread := member.disk()
			p.processor, p.disk, err = p.processor+processor, p.disk+disk, errors.Join(failed, unread)
		}
		if err == nil && p.Workload != "" && member.db != nil {
			p.wal, err = member.wal()
		}
		if err != nil {
			return cmp.Or(member.end(), err)
		}
	}
	return nil
}
