package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const (
	// The interval at which a list starts, and the maximum number of keys that it reads, page by
	// page.
	listEvery = 10 * time.Second
	listKeys  = 20_000

	// soakWarm is the JIT warm-up period. It is excluded from the totals, provided that the run
	// lasts longer.
	soakWarm = time.Minute
)

// soak simulates the load of a kube-apiserver over a long period, in an open loop. Requests are due
// at a fixed rate regardless of earlier responses, and latency is measured from the time that a
// request was due.
type soak struct {
	*space
	watched
	start time.Time
	end   time.Time
	idle  chan int // the numbers of the keys that have no update in flight
	tasks sync.WaitGroup

	measures

	mutex    sync.Mutex
	failures samples // errors only, without latencies
	refused  int     // updates that the server rejected because it was overloaded
}

// measures contains the latencies of updates, list pages and events, and the delay with which
// updates were sent.
type measures struct{ updates, lists, events, late spread }

// interval is the line that is printed after each -every period, and once more for the whole run.
type interval struct {
	Workload   string  `json:"workload"` // soak-interval or soak-total
	Seconds    float64 `json:"seconds"`  // since the start
	Updates    figures `json:"updates"`
	Lists      figures `json:"lists"`
	Events     figures `json:"events"`
	Late       figures `json:"late"`
	Refused    int     `json:"refused"` // "too many requests" errors since the start
	Errors     int     `json:"errors"`  // since the start
	FirstError string  `json:"firstError,omitempty"`
}

func (s *space) soak(limit time.Duration) (result, error) {
	k := &soak{space: s, idle: make(chan int, s.total)}
	for _, i := range rand.Perm(s.total) {
		k.idle <- i
	}
	stop, err := k.startWatchers()
	if err != nil {
		return result{}, err
	}
	defer stop()
	k.start = time.Now()
	k.end = k.start.Add(limit)
	k.tasks.Go(k.offerUpdates)
	k.tasks.Go(func() { k.repeat(listEvery, func(due time.Time) { k.tasks.Go(func() { k.readList(due) }) }) })
	if *compactEvery > 0 {
		old := k.compact(0)
		k.tasks.Go(func() { k.repeat(*compactEvery, func(time.Time) { old = k.compact(old) }) })
	}
	done := make(chan struct{})
	go func() {
		k.tasks.Wait()
		k.awaitEvents()
		close(done)
	}()
	return k.report(done), nil
}

// offerUpdates starts each update when it is due.
func (k *soak) offerUpdates() {
	for n := 0; ; n++ {
		due := k.start.Add(time.Duration(n) * time.Second / time.Duration(*rate))
		if due.After(k.end) || k.broken() {
			return
		}
		// time.Sleep isn't used because it can oversleep by a millisecond, which would dominate the
		// measured latency.
		if gap := syscall.NsecToTimespec(int64(time.Until(due))); gap.Nano() > 0 {
			_ = syscall.Nanosleep(&gap, nil)
		}
		i := <-k.idle
		k.tasks.Go(func() { k.updateKey(i, due) })
	}
}

func (k *soak) updateKey(i int, due time.Time) {
	k.late.add(time.Since(due))
	// The key must be returned on every path, because offerUpdates waits for an idle key.
	defer func() { k.idle <- i }()
	c := k.conns[i%len(k.conns)]
	revision, err := putIfUnchanged(c, key(i), k.stamped(), k.revisions[i])
	if err == nil {
		k.updates.add(time.Since(due))
		k.expect(i)
	} else {
		if errors.Is(rpctypes.Error(err), rpctypes.ErrTooManyRequests) {
			k.refuse()
		} else {
			k.fail(fmt.Errorf("update: %w", err))
		}
		// The failed update may still have changed the key. If this read fails too, so will the
		// key's next update.
		revision, _ = modRevision(c, key(i))
	}
	k.revisions[i] = revision
}

// readList reads all pages at the revision of the first page, as kube-apiserver does for a
// paginated list.
func (k *soak) readList(due time.Time) {
	c := k.conns[rand.IntN(len(k.conns))]
	first := rand.IntN(max(k.total-listKeys, 0) + 1)
	var revision int64
	for from := first; from < min(first+listKeys, k.total); from += *page {
		at, err := k.readKeys(c, from, revision)
		if compacted(err) {
			return // a client of kube-apiserver would restart the list
		}
		if err != nil {
			k.fail(fmt.Errorf("list: %w", err))
			return
		}
		k.lists.add(time.Since(due))
		revision, due = at, time.Now()
	}
}

// compact compacts to the given revision unless it is 0, and returns the current revision.
func (k *soak) compact(old int64) int64 {
	next, err := nextRevision(k.conns[0])
	if err == nil && old > 0 {
		ctx, cancel := requestContext()
		defer cancel()
		_, err = k.conns[0].Compact(ctx, old)
	}
	if err != nil && !compacted(err) { // another client may have compacted further
		k.fail(fmt.Errorf("compaction: %w", err))
	}
	return next - 1
}

func compacted(err error) bool { return errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted) }

func (k *soak) repeat(every time.Duration, task func(due time.Time)) {
	for due := k.start.Add(every); due.Before(k.end) && !k.broken(); due = due.Add(every) {
		time.Sleep(time.Until(due))
		task(due)
	}
}

func (k *soak) fail(err error) {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	k.failures.fail(err)
}

func (k *soak) refuse() {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	k.refused++
}

func (k *soak) broken() bool {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	return k.failures.errors >= failuresMax
}

// report prints a line for each interval until the run is done, and then prints the totals.
func (k *soak) report(done <-chan struct{}) result {
	var warm, total measures
	ticks := time.NewTicker(*every)
	defer ticks.Stop()
	printed := k.start
	for open := true; open; {
		select {
		case <-ticks.C:
		case <-done:
			open = false
		}
		into := &total
		if printed.Sub(k.start) < soakWarm && k.end.Sub(k.start) > soakWarm {
			into = &warm
		}
		line := interval{Workload: "soak-interval", Updates: k.updates.take(&into.updates), Lists: k.lists.take(&into.lists),
			Events: k.events.take(&into.events), Late: k.late.take(&into.late)}
		if open || time.Since(printed) > *every/2 { // skip a final interval that is very short
			k.print(line)
			printed = time.Now()
		}
	}
	k.print(interval{Workload: "soak-total", Updates: total.updates.figures(), Lists: total.lists.figures(),
		Events: total.events.figures(), Late: total.late.figures()})
	r := summarize("soak", []samples{k.failures}, time.Since(k.start))
	r.Ops = warm.updates.ops + total.updates.ops
	r.OpsPerSec = float64(r.Ops) / r.Seconds
	u := total.updates.figures()
	r.P50Ms, r.P90Ms, r.P99Ms, r.MaxMs = u.P50Ms, total.updates.quantile(.9), u.P99Ms, u.MaxMs
	return r
}

func (k *soak) print(line interval) {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	line.Seconds, line.Refused, line.Errors = time.Since(k.start).Seconds(), k.refused, k.failures.errors
	if k.failures.firstError != nil {
		line.FirstError = k.failures.firstError.Error()
	}
	printJSON(line)
}
