package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// result is the line that is printed for a workload.
type result struct {
	Label         string  `json:"label,omitempty"`
	Workload      string  `json:"workload"`
	Clients       int     `json:"clients"`
	Ops           int     `json:"ops"`
	Errors        int     `json:"errors"`
	Seconds       float64 `json:"seconds"`
	OpsPerSec     float64 `json:"opsPerSec"` // successful operations only
	P50Ms         float64 `json:"p50Ms"`
	P90Ms         float64 `json:"p90Ms"`
	P99Ms         float64 `json:"p99Ms"`
	MaxMs         float64 `json:"maxMs"`
	Watchers      int     `json:"watchers,omitempty"`
	WatchedPuts   int     `json:"watchedPuts,omitempty"`
	WatchedPutsPS float64 `json:"watchedPutsPerSec,omitempty"`
	FirstError    string  `json:"firstError,omitempty"`
}

func printJSON(line any) {
	text, err := json.Marshal(line)
	if err != nil {
		panic(err) // cannot happen: the line contains only numbers and strings
	}
	fmt.Println(string(text))
}

// samples collects the measurements of one goroutine. They are merged after all goroutines have
// finished.
type samples struct {
	latencies  []time.Duration
	errors     int
	firstError error
}

func (s *samples) add(d time.Duration, err error) {
	s.latencies = append(s.latencies, d)
	if err != nil {
		s.fail(err)
	}
}

func (s *samples) fail(err error) {
	s.errors++
	if s.firstError == nil {
		s.firstError = err
	}
}

func summarize(name string, parts []samples, took time.Duration) result {
	r := result{Label: *label, Workload: name, Clients: len(parts), Seconds: took.Seconds()}
	var all []time.Duration
	for _, p := range parts {
		all = append(all, p.latencies...)
		r.Errors += p.errors
		if r.FirstError == "" && p.firstError != nil {
			r.FirstError = p.firstError.Error()
		}
	}
	slices.Sort(all)
	quantile := func(q float64) float64 {
		if len(all) == 0 {
			return 0
		}
		return float64(all[int(q*float64(len(all)-1))].Microseconds()) / 1000
	}
	r.Ops = len(all)
	if took > 0 {
		r.OpsPerSec = float64(max(r.Ops-r.Errors, 0)) / took.Seconds()
	}
	r.P50Ms, r.P90Ms, r.P99Ms, r.MaxMs = quantile(.5), quantile(.9), quantile(.99), quantile(1)
	return r
}

// worker is one of the goroutines that send requests concurrently.
type worker struct {
	id     int
	count  int // the total number of workers
	client *clientv3.Client
	rand   *rand.Rand
	done   int // the number of operations that this worker has started
}

// own returns the worker's next key number below total. No two workers get the same number, so
// conditional updates never conflict.
func (w *worker) own(total int) int {
	mine := (total - w.id + w.count - 1) / w.count
	return w.id + w.count*(w.done%mine)
}

// failuresMax is the number of failures after which a workload stops early. The server is broken by
// then, and each failure may have taken requestTimeout.
const failuresMax = 100

// run calls op from count workers until total operations have been started or the time limit
// expires. Operations are numbered from 0, and every number below the returned count has been used.
func (s *space) run(name string, count, total int, limit time.Duration, op func(w *worker, i int) error) (result, int) {
	var next, failures atomic.Int64
	parts := make([]samples, count)
	start := time.Now()
	var all sync.WaitGroup
	for id := range count {
		all.Go(func() {
			w := &worker{id: id, count: count, client: s.conns[id%len(s.conns)], rand: rand.New(rand.NewPCG(1, uint64(id)))}
			for time.Since(start) < limit && failures.Load() < failuresMax {
				i := int(next.Add(1)) - 1
				if i >= total {
					return
				}
				sent := time.Now()
				err := op(w, i)
				parts[id].add(time.Since(sent), err)
				if err != nil {
					failures.Add(1)
				}
				w.done++
			}
		})
	}
	all.Wait()
	return summarize(name, parts, time.Since(start)), min(int(next.Load()), total)
}
