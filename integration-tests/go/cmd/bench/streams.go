package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

var streams = flag.Int("streams", 0, "measure this many watch streams, each watching a different key")

const (
	streamsPerConnection = 200

	// watchedPuts is the number of sequential puts, each of which writes a watched key.
	watchedPuts = 2000

	streamsTimeMax = 10 * time.Minute
)

var streamMeasures = []row{
	{"open", "open all streams", "ms"},
	{"event", "from a put to its event, p50", "µs"},
	{"late", "p99", "µs"},
	{"memory", "anonymous memory", "MiB"},
}

func measureStreams() error {
	selected, err := choose(systems(), "etcd", "rowan-sqlite")
	if err != nil {
		return err
	}
	r := results{}
	for _, s := range selected {
		if err := measureStreamsOf(s, r); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nThere are %d watch streams, %d per connection. Ratios to etcd are in parentheses.\n\n", machine(), *streams, streamsPerConnection)
	writeHeader(&b, namesOf(selected)...)
	for _, m := range streamMeasures {
		writeRow(&b, m.title, namesOf(selected), func(name string) string { return cell(r[m.id][name], r[m.id]["etcd"], m.unit) })
	}
	return report(b.String())
}

func measureStreamsOf(s system, r results) error {
	i, _, err := open(s)
	if err != nil {
		return err
	}
	defer i.close()
	ctx, cancel := context.WithTimeout(context.Background(), streamsTimeMax)
	defer cancel()

	began := time.Now()
	watches := make([]pb.Watch_WatchClient, *streams)
	groups := slices.Collect(slices.Chunk(watches, streamsPerConnection))
	connections, failures := make([]*clientv3.Client, len(groups)), make([]error, len(groups))
	var opened sync.WaitGroup
	for n, group := range groups {
		if connections[n], err = i.dial(); err != nil {
			return err
		}
		defer connections[n].Close()
		opened.Go(func() { failures[n] = openStreams(ctx, connections[n], n*streamsPerConnection, group) })
	}
	opened.Wait()
	if err := errors.Join(failures...); err != nil {
		return err
	}
	r.add("open", s.name, sample{value: milliseconds(time.Since(began))})

	took, err := putWatched(ctx, connections[0], watches)
	if err != nil {
		return err
	}
	r.add("event", s.name, sample{value: float64(took[len(took)/2].Microseconds())})
	r.add("late", s.name, sample{value: float64(took[len(took)*99/100].Microseconds())})
	memory, err := i.status("RssAnon:")
	r.add("memory", s.name, sample{value: memory})
	return err
}

func watchedKey(n int) string { return fmt.Sprintf("/services/instance-%07d", n) }

// openStreams uses gRPC directly, because etcd's client would put all watchers on one stream.
func openStreams(ctx context.Context, c *clientv3.Client, firstKey int, watches []pb.Watch_WatchClient) (err error) {
	for n := range watches {
		if watches[n], err = pb.NewWatchClient(c.ActiveConnection()).Watch(ctx, grpc.WaitForReady(true)); err != nil {
			return err
		}
		create := &pb.WatchCreateRequest{Key: []byte(watchedKey(firstKey + n))}
		if err = watches[n].Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}); err != nil {
			return err
		}
		if _, err = watches[n].Recv(); err != nil {
			return err
		}
	}
	return nil
}

// putWatched writes watched keys, and returns the sorted latencies from each put to its event.
func putWatched(ctx context.Context, c *clientv3.Client, watches []pb.Watch_WatchClient) ([]time.Duration, error) {
	took := make([]time.Duration, watchedPuts)
	for n := range took {
		key, sent := n*len(watches)/watchedPuts, time.Now()
		put, err := c.Put(ctx, watchedKey(key), "v")
		if err != nil {
			return nil, err
		}
		response, err := watches[key].Recv()
		if err != nil {
			return nil, err
		}
		if len(response.Events) != 1 || response.Events[0].Kv.ModRevision != put.Header.Revision {
			return nil, fmt.Errorf("stream %d got %v for revision %d", key, response, put.Header.Revision)
		}
		took[n] = time.Since(sent)
	}
	slices.Sort(took)
	return took, nil
}
