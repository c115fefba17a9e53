package main

import (
	"math/bits"
	"sync"
	"time"
)

// Latencies are counted in buckets with a relative width of 1/64, so hours of samples use no more
// memory than seconds.
const (
	stepBits  = 6
	stepCount = 40 << stepBits // up to 2^40 µs
)

// spread is a latency histogram. Any goroutine may add to it.
type spread struct {
	mutex   sync.Mutex
	steps   [stepCount]int
	ops     int
	longest map[int64]time.Duration // keyed by the Unix second in which the response arrived
}

// figures is the printed summary of a spread.
type figures struct {
	Ops     int               `json:"ops"`
	P50Ms   float64           `json:"p50Ms"`
	P99Ms   float64           `json:"p99Ms"`
	MaxMs   float64           `json:"maxMs"`
	Longest map[int64]float64 `json:"longest,omitempty"` // milliseconds, keyed by second
}

func step(d time.Duration) int {
	micros := uint64(max(d.Microseconds(), 0))
	shift := max(bits.Len64(micros)-stepBits-1, 0)
	return min(shift<<stepBits+int(micros>>shift), stepCount-1)
}

// milliseconds returns the lower bound of a bucket.
func milliseconds(step int) float64 {
	shift := max(step>>stepBits-1, 0)
	return float64((step-shift<<stepBits)<<shift) / 1000
}

func (s *spread) add(d time.Duration) {
	second := time.Now().Unix()
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.steps[step(d)]++
	s.ops++
	if s.longest == nil {
		s.longest = map[int64]time.Duration{}
	}
	s.longest[second] = max(s.longest[second], d)
}

// take returns the summary of the samples since the previous call, and moves those samples to
// total.
func (s *spread) take(total *spread) figures {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	f := s.figures()
	f.Longest = map[int64]float64{}
	if total.longest == nil {
		total.longest = map[int64]time.Duration{}
	}
	for second, d := range s.longest {
		f.Longest[second] = millis(d)
		total.longest[0] = max(total.longest[0], d)
	}
	for i, count := range s.steps {
		total.steps[i] += count
	}
	total.ops += s.ops
	s.steps, s.ops, s.longest = [stepCount]int{}, 0, nil
	return f
}

func (s *spread) figures() figures {
	f := figures{Ops: s.ops, P50Ms: s.quantile(.5), P99Ms: s.quantile(.99)}
	for _, d := range s.longest {
		f.MaxMs = max(f.MaxMs, millis(d))
	}
	return f
}

func (s *spread) quantile(q float64) float64 {
	rank := int(q * float64(s.ops-1))
	for i, count := range s.steps {
		if rank -= count; rank < 0 && s.ops > 0 {
			return milliseconds(i)
		}
	}
	return 0
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
