package main

import (
	"sync/atomic"
	"time"
)

// A server sustains a cluster's load if it stays below these limits, and no write fails or is
// skipped.
const (
	heldP99    = 100 * time.Millisecond
	heldBehind = time.Second
)

// tally counts and prints a cluster's writes and events. Any goroutine may update the counts, but
// only one may print.
type tally struct {
	counted time.Time // the end of the warm-up

	writes, events  atomic.Int64
	failed, skipped atomic.Int64 // a renewal is skipped if the previous one is still in flight
	firstError      atomic.Pointer[error]
	recent, total   spread

	failedRenewals atomic.Int64
	renewals       spread

	lines      int   // the number of lines printed so far
	warmWrites int64 // the number of writes completed during the warm-up
}

// clusterLine is a line of output. One is printed at the end of the warm-up (cluster-warm), one
// after each -every interval (cluster-interval), and one for the whole measured period
// (cluster-total). The fields after Latencies are set only in the total.
type clusterLine struct {
	Workload   string  `json:"workload"`
	Seconds    float64 `json:"seconds"` // since the end of the warm-up
	Latencies  figures `json:"latencies"`
	Writes     int64   `json:"writes,omitempty"` // completed since the end of the warm-up
	BehindMs   float64 `json:"behindMs,omitempty"`
	Failed     int64   `json:"failed,omitempty"`
	Skipped    int64   `json:"skipped,omitempty"`
	Held       bool    `json:"held,omitempty"`
	FirstError string  `json:"firstError,omitempty"`

	FailedRenewals int64   `json:"failedRenewals,omitempty"`
	RenewalP99Ms   float64 `json:"renewalP99Ms,omitempty"`
}

// count records a write. It also records the latency of a failed write, because otherwise the
// server's slowest responses would be missing from its p99.
func (t *tally) count(due time.Time, err error) {
	if err != nil {
		t.fail(err)
	} else {
		t.writes.Add(1)
	}
	if !due.Before(t.counted) {
		t.recent.add(time.Since(due))
	}
}

// countRenewal records a write as a lease renewal. The write must already have been passed to
// count.
func (t *tally) countRenewal(due time.Time, ok bool) {
	if !ok {
		t.failedRenewals.Add(1)
	}
	if !due.Before(t.counted) {
		t.renewals.add(time.Since(due))
	}
}

func (t *tally) fail(err error) {
	t.failed.Add(1)
	t.firstError.CompareAndSwap(nil, &err)
}

func (t *tally) lost() int64 { return t.failed.Load() + t.skipped.Load() }

// awaitEvents returns how long the watchers take to receive the remaining events.
func (t *tally) awaitEvents() time.Duration {
	began := time.Now()
	for t.events.Load() < t.writes.Load()*apiservers && time.Since(began) < drainMax {
		time.Sleep(5 * time.Millisecond)
	}
	return time.Since(began)
}

func (t *tally) printIfDue(now time.Time) {
	if now.Before(t.counted.Add(time.Duration(t.lines) * *every)) {
		return
	}
	if t.lines++; t.lines > 1 {
		t.printInterval(now)
		return
	}
	t.warmWrites = t.writes.Load()
	printJSON(clusterLine{Workload: "cluster-warm"})
}

func (t *tally) printInterval(now time.Time) {
	printJSON(clusterLine{Workload: "cluster-interval", Seconds: now.Sub(t.counted).Seconds(), Latencies: t.recent.take(&t.total)})
}

// printTotal prints the last interval and the verdict. answered is the time of the last response,
// or zero if the load never started.
func (t *tally) printTotal(answered time.Time, behind time.Duration) {
	if !answered.IsZero() {
		t.printInterval(answered)
	}
	line := clusterLine{Workload: "cluster-total", Seconds: answered.Sub(t.counted).Seconds(), Latencies: t.total.figures(),
		Writes: t.writes.Load() - t.warmWrites, BehindMs: millis(behind), Failed: t.failed.Load(), Skipped: t.skipped.Load()}
	line.FailedRenewals, line.RenewalP99Ms = t.failedRenewals.Load()+line.Skipped, t.renewals.figures().P99Ms
	line.Held = line.holds()
	if err := t.firstError.Load(); err != nil {
		line.FirstError = (*err).Error()
	}
	printJSON(line)
}

func (l clusterLine) holds() bool {
	return l.Latencies.P99Ms < millis(heldP99) && l.BehindMs < millis(heldBehind) && l.Failed+l.Skipped == 0
}
