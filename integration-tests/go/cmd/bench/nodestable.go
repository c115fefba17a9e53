package main

import (
	"fmt"
	"strconv"
	"strings"
)

// nodesTable returns a table with a row for each trial.
func nodesTable(trials []trial) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nThe simulated Kubernetes load is measured for %d s after the warm-up. "+
		"Latencies are p50 / p99 / maximum, measured from each write's scheduled time. "+
		"A cluster size is sustained (column \"holds\") if p99 is below 100 ms, "+
		"the watchers lag by less than a second at the end, and no write fails or is skipped. "+
		"Ratios to etcd at the same size are in parentheses. The database server's CPU time and memory are not included.\n\n",
		machine(), countedSeconds())
	writeHeader(&b, "nodes", "holds", "writes", "latencies", "watchers behind", "CPU for a write", "peak anonymous memory", "at the end",
		"disk", "PostgreSQL's WAL")
	for _, t := range trials {
		var etcd period
		for _, other := range trials {
			if other.name == "etcd" && other.nodes == t.nodes {
				etcd = other.total
			}
		}
		p := t.total
		rate, behind := nothing, nothing
		if p.Writes > 0 {
			rate, behind = fmt.Sprintf("%.0f/s", float64(p.Writes)/p.Seconds), fmt.Sprintf("%.0f ms", p.BehindMs)
		}
		writeCells(&b, t.name, strconv.Itoa(t.nodes), p.verdict(), rate, latencies(p.Latencies), behind,
			cell(known(p.microsPerWrite()), known(etcd.microsPerWrite()), "µs"),
			cell(known(p.peak), known(etcd.peak), "MiB"), cell(known(p.anonymous), known(etcd.anonymous), "MiB"),
			cell(known(p.disk), known(etcd.disk), "MiB"), cell(known(p.walPerMinute()), nil, "MiB/min"))
	}
	for _, t := range trials {
		if t.total.FirstError != "" {
			fmt.Fprintf(&b, "\nFirst error of %s with %d nodes: %s\n", t.name, t.nodes, t.total.FirstError)
		}
	}
	return b.String() + intervalTable(trials)
}

// intervalTable returns a table with a row for each interval of the long trials, or an empty string
// if there are none.
func intervalTable(trials []trial) string {
	var b strings.Builder
	for _, t := range trials {
		if len(t.intervals) < 2 {
			continue
		}
		if b.Len() == 0 {
			b.WriteString("\n")
			writeHeader(&b, "nodes", "until minute", "latencies", "peak anonymous memory", "disk")
		}
		for _, p := range t.intervals {
			writeCells(&b, t.name, strconv.Itoa(t.nodes), fmt.Sprintf("%.3g", p.Seconds/60), latencies(p.Latencies),
				fmt.Sprintf("%.0f MiB", p.peak), fmt.Sprintf("%.0f MiB", p.disk))
		}
	}
	return b.String()
}

func (p period) verdict() string {
	switch {
	case p.Held:
		return "yes"
	case p.Failed+p.Skipped > 0:
		return fmt.Sprintf("no: %d failed, %d skipped", p.Failed, p.Skipped)
	default:
		return "no"
	}
}

func (p period) microsPerWrite() float64 {
	if p.Writes == 0 {
		return 0
	}
	return float64(p.processor.Microseconds()) / float64(p.Writes)
}

func (p period) walPerMinute() float64 {
	if p.Writes == 0 {
		return 0
	}
	return p.wal / p.Seconds * 60
}

// known wraps a value in a sample. It returns nil for zero, which means that the value wasn't
// measured.
func known(value float64) []sample {
	if value == 0 {
		return nil
	}
	return []sample{{value: value}}
}
