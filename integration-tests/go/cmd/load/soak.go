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
	// A list is begun so often, and reads so many keys at most, page after page.
	listEvery = 10 * time.Second
	listKeys  = 20_000

	// The totals leave out the time in which just-in-time compilers begin, if the run lasts longer than that.
	soakWarm = time.Minute
)

// soak is the load of a kube-apiserver over a long time, in an open loop: requests are due at a fixed rate, whatever
// became of those before, and latencies count from when they were due.
type soak struct {
	*space
	watched
	start time.Time
	end   time.Time
	idle  chan int // numbers of the keys without an update under way
	tasks sync.WaitGroup

	measures

	mutex    sync.Mutex
	failures samples // without latencies
	refused  int     // updates that found the server too far behind
}

// measures are latencies of updates, of a list's pages and of events, and how late updates were sent.
type measures struct{ updates, lists, events, late spread }

// interval is the line that is printed every -every seconds, and once more for the whole time.
type interval struct {
	Workload   string  `json:"workload"` // soak-interval or soak-total
	Seconds    float64 `json:"seconds"`  // since the start
	Updates    figures `json:"updates"`
	Lists      figures `json:"lists"`
	Events     figures `json:"events"`
	Late       figures `json:"late"`
	Refused    int     `json:"refused"` // since the start: "too many requests"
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
		// Not time.Sleep, whose millisecond more would be most of the latency.
		if gap := syscall.NsecToTimespec(int64(time.Until(due))); gap.Nano() > 0 {
			_ = syscall.Nanosleep(&gap, nil)
		}
		i := <-k.idle
		k.tasks.Go(func() { k.updateKey(i, due) })
	}
}

func (k *soak) updateKey(i int, due time.Time) {
	k.late.add(time.Since(due))
	// Always: offerUpdates waits for a key.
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
		// The key may have been changed. If it can't be read either, its next update fails too.
		revision, _ = modRevision(c, key(i))
	}
	k.revisions[i] = revision
}

// readList reads pages at the revision of the first, as kube-apiserver does for a client that lists.
func (k *soak) readList(due time.Time) {
	c := k.conns[rand.IntN(len(k.conns))]
	first := rand.IntN(max(k.total-listKeys, 0) + 1)
	var revision int64
	for from := first; from < min(first+listKeys, k.total); from += *page {
		at, err := k.readKeys(c, from, revision)
		if compacted(err) {
			return // kube-apiserver's client begins again
		}
		if err != nil {
			k.fail(fmt.Errorf("list: %w", err))
			return
		}
		k.lists.add(time.Since(due))
		revision, due = at, time.Now()
	}
}

// compact compacts to an old revision, if it isn't 0, and returns the newest one.
func (k *soak) compact(old int64) int64 {
	next, err := nextRevision(k.conns[0])
	if err == nil && old > 0 {
		ctx, cancel := requestContext()
		defer cancel()
		_, err = k.conns[0].Compact(ctx, old)
	}
	if err != nil && !compacted(err) { // somebody else may have gone further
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

// report prints a line for each interval until all is done, and then the totals.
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
		if open || time.Since(printed) > *every/2 { // not what came just after the last line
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
