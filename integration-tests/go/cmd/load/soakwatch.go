package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// watched tracks how many events the watchers of a soak run should receive, and how many they have
// received. Half of the watchers watch prefixes that together cover all keys. The others each watch
// a single key.
type watched struct {
	begun    time.Time
	watchers []int // the number of watchers on each key
	expected atomic.Int64
	received atomic.Int64
}

// startWatchers returns once all watchers have been created. The returned function stops them.
func (k *soak) startWatchers() (stop func(), err error) {
	k.begun = time.Now()
	k.watched.watchers = make([]int, k.total)
	conns := make([]*clientv3.Client, *conns)
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(context.Background()))
	var ended sync.WaitGroup
	stop = func() {
		cancel()
		ended.Wait()
		for _, c := range conns {
			if c != nil {
				c.Close()
			}
		}
	}
	for i := range conns { // separate connections, or responses would queue behind events
		if conns[i], err = dial(); err != nil {
			stop()
			return nil, err
		}
	}
	from, err := nextRevision(conns[0])
	created := make(chan error, *watchers)
	for id := range *watchers {
		key, options := k.assign(id)
		ended.Go(func() {
			k.listen(ctx, conns[id%len(conns)].Watch(ctx, key, append(options, clientv3.WithRev(from))...), created)
		})
	}
	for range *watchers {
		if failed := <-created; err == nil {
			err = failed
		}
	}
	if err != nil {
		stop()
		return nil, fmt.Errorf("watchers: %w", err)
	}
	return stop, nil
}

// assign returns the key or prefix for a watcher, with the watch options that kube-apiserver uses.
func (k *soak) assign(id int) (string, []clientv3.OpOption) {
	options := []clientv3.OpOption{clientv3.WithPrevKV(), clientv3.WithCreatedNotify()}
	wide := (*watchers + 1) / 2
	if id >= wide {
		i := (id - wide) * k.total / (*watchers - wide)
		k.watched.watchers[i]++
		return key(i), options
	}
	group, digits := 1, 0 // find the smallest group size that gives every group a watcher
	for (k.total+group-1)/group > wide {
		group, digits = group*10, digits+1
	}
	first := id % ((k.total + group - 1) / group) * group
	for i := first; i < min(first+group, k.total); i++ {
		k.watched.watchers[i]++
	}
	k0 := key(first)
	return k0[:len(k0)-digits], append(options, clientv3.WithPrefix(), clientv3.WithProgressNotify())
}

// stamped returns a value that contains the time at which it is sent.
func (k *soak) stamped() string {
	content := []byte(k.value)
	binary.BigEndian.PutUint64(content, uint64(time.Since(k.begun)))
	return string(content)
}

func (k *soak) expect(i int) { k.expected.Add(int64(k.watched.watchers[i])) }

func (k *soak) listen(ctx context.Context, watch clientv3.WatchChan, created chan<- error) {
	first := <-watch
	created <- first.Err()
	var revision int64
	for r := range watch {
		now := time.Since(k.begun)
		if err := r.Err(); err != nil && ctx.Err() == nil {
			k.fail(fmt.Errorf("watch: %w", err))
		}
		for _, e := range r.Events {
			if e.Kv.ModRevision <= revision {
				k.fail(fmt.Errorf("watch: event of revision %d after %d", e.Kv.ModRevision, revision))
			}
			revision = e.Kv.ModRevision
			k.events.add(now - time.Duration(binary.BigEndian.Uint64(e.Kv.Value)))
			k.received.Add(1)
		}
	}
}

// awaitEvents waits up to requestTimeout for the remaining events.
func (k *soak) awaitEvents() {
	for deadline := time.Now().Add(requestTimeout); k.received.Load() < k.expected.Load(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			k.fail(fmt.Errorf("watch: %d of %d events arrived", k.received.Load(), k.expected.Load()))
			return
		}
	}
}
