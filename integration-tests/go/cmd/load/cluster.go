package main

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

var (
	nodes    = flag.Int("nodes", 30_000, "number of nodes in the cluster workload")
	warm     = flag.Duration("warm", 20*time.Second, "unmeasured warm-up time of the cluster workload, in addition to -seconds")
	podBytes = flag.Int("pod", 8192, "size of a pod in bytes in the cluster workload")
	podLife  = flag.Duration("pod-life", 2*time.Minute, "age at which the cluster workload deletes a pod")
)

const (
	leases, pods = "/registry/leases/kube-node-lease/", "/registry/pods/"
	leaseBytes   = 450

	apiservers     = 3
	renewEvery     = 10 * time.Second
	renewalsPerPod = 13

	// registrars is the number of goroutines that create the leases, and senders the number that
	// send all later writes. They are reused so that they keep their grown stacks. With a goroutine
	// per request, the generator would use more CPU than the server.
	registrars, senders = 256, 2048

	// An overloaded server is given registerMax to create the leases. After the load stops, it is
	// given drainMax to send its remaining responses, and another drainMax to deliver its events.
	registerMax = 2 * time.Minute
	drainMax    = 15 * time.Second

	// overloadMax is the measured time after which the run stops early if the number of failed or
	// skipped writes has reached the number of nodes.
	overloadMax = 30 * time.Second
)

// cluster simulates the load of a Kubernetes cluster, in an open loop. Each node renews its Lease
// object every 10 s. One pod per second is created and bound for every 130 nodes. Each
// kube-apiserver watches leases and pods, with previous values.
type cluster struct {
	tally
	ctx        context.Context // has no deadline, so that requests carry no timeout
	cancel     context.CancelFunc
	kvs        []pb.KVClient
	lease, pod []byte
	nodes      []node
	newest     atomic.Int64 // the revision of a recent write

	podsMutex sync.Mutex
	running   []pod // oldest first
}

type node struct {
	busy     atomic.Bool // only the goroutine that set busy may access revision
	revision int64
}

type pod struct {
	key      string
	revision int64
	bound    time.Time
}

// runCluster runs the cluster workload. It prints its results even if the server is overloaded,
// because overload is a result, not an error.
func runCluster() error {
	c := &cluster{lease: make([]byte, leaseBytes), pod: make([]byte, *podBytes), nodes: make([]node, *nodes)}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	defer c.cancel()
	rand.Read(c.lease)
	rand.Read(c.pod)
	for n := range apiservers {
		connection, err := dialPlain(n)
		if err != nil {
			return err
		}
		c.kvs = append(c.kvs, pb.NewKVClient(connection))
	}
	if c.register(); c.failed.Load() > 0 {
		c.printTotal(time.Time{}, 0)
		return nil
	}
	for n := range apiservers {
		if err := errors.Join(c.watch(n, leases), c.watch(n, pods)); err != nil {
			return err
		}
	}
	if *compactEvery > 0 {
		go c.compact()
	}
	work := make(chan func(), 1<<20)
	var sending sync.WaitGroup
	for range senders {
		sending.Go(func() {
			for send := range work {
				send()
			}
		})
	}
	c.offer(work)
	close(work)
	c.await(&sending, drainMax)
	answered := time.Now()
	c.printTotal(answered, c.awaitEvents())
	return nil
}

// dialPlain opens the connection of the nth kube-apiserver. It bypasses etcd's client, whose
// interceptors use CPU time.
func dialPlain(n int) (*grpc.ClientConn, error) {
	config, err := tlsConfig()
	if err != nil {
		return nil, err
	}
	transport := insecure.NewCredentials()
	if config != nil {
		transport = credentials.NewTLS(config)
	}
	endpoints := strings.Split(*endpoint, ",")
	return grpc.NewClient(endpoints[n%len(endpoints)], grpc.WithTransportCredentials(transport), largeResponses)
}

// await waits for the tasks to finish, and cancels all requests if that takes longer than the
// limit.
func (c *cluster) await(tasks *sync.WaitGroup, limit time.Duration) {
	defer time.AfterFunc(limit, func() {
		c.fail(fmt.Errorf("writes were still pending after %s", limit))
		c.cancel()
	}).Stop()
	tasks.Wait()
}

func leaseKey(node int) string { return fmt.Sprintf("%snode-%06d", leases, node) }

// register creates the lease of each node.
func (c *cluster) register() {
	var next atomic.Int64
	var all sync.WaitGroup
	for id := range registrars {
		all.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(c.nodes); i = int(next.Add(1)) - 1 {
				var err error
				if c.nodes[i].revision, err = c.send(c.kvs[id%apiservers], putTxn(leaseKey(i), c.lease, 0)); err != nil {
					c.fail(err)
				}
			}
		})
	}
	c.await(&all, registerMax)
}

func (c *cluster) watch(apiserver int, prefix string) error {
	connection, err := dialPlain(apiserver)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer time.AfterFunc(requestTimeout, cancel).Stop()
	stream, err := pb.NewWatchClient(connection).Watch(ctx)
	if err != nil {
		return err
	}
	err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
		Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), PrevKv: true}}})
	if err != nil {
		return err
	}
	if _, err = stream.Recv(); err != nil {
		return err
	}
	go func() { c.fail(fmt.Errorf("watch: %w", c.countEvents(stream))) }()
	return nil
}

func (c *cluster) countEvents(stream pb.Watch_WatchClient) error {
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if response.Canceled {
			return fmt.Errorf("cancelled: %q, compact revision %d", response.CancelReason, response.CompactRevision)
		}
		c.events.Add(int64(len(response.Events)))
	}
}

// offer queues each write when it is due.
func (c *cluster) offer(work chan<- func()) {
	start := time.Now()
	c.counted = start.Add(*warm)
	end := c.counted.Add(time.Duration(*seconds) * time.Second)
	step := renewEvery / time.Duration(len(c.nodes))
	for n, due := 0, start; due.Before(end); n, due = n+1, due.Add(step) {
		if wait := time.Until(due); wait > 0 {
			time.Sleep(max(wait, time.Millisecond))
		}
		if due.Sub(c.counted) > overloadMax && c.lost() >= int64(len(c.nodes)) {
			return
		}
		c.printIfDue(due)
		i, kv := n%len(c.nodes), c.kvs[n%apiservers]
		if c.nodes[i].busy.Swap(true) {
			c.skipped.Add(1)
			continue
		}
		work <- func() { c.renew(kv, i, due) }
		if n%renewalsPerPod == 0 {
			work <- func() { c.replacePod(kv, fmt.Sprintf("%sns-%03d/pod-%09d", pods, n%500, n), due) }
		}
	}
}

func (c *cluster) renew(kv pb.KVClient, i int, due time.Time) {
	node := &c.nodes[i]
	defer node.busy.Store(false)
	revision, ok := c.write(kv, putTxn(leaseKey(i), c.lease, node.revision), due)
	if c.countRenewal(due, ok); ok {
		node.revision = revision
	}
}

// replacePod creates and binds a pod, and deletes the oldest pod if its lifetime has expired.
func (c *cluster) replacePod(kv pb.KVClient, key string, due time.Time) {
	revision, ok := c.write(kv, putTxn(key, c.pod, 0), due)
	if ok {
		revision, ok = c.write(kv, putTxn(key, c.pod, revision), time.Now())
	}
	if !ok {
		return
	}
	if old, ended := c.rotate(pod{key, revision, time.Now()}); ended {
		c.write(kv, deleteTxn(old.key, old.revision), time.Now())
	}
}

// rotate adds a pod, and removes the oldest pod if its lifetime has expired.
func (c *cluster) rotate(newest pod) (oldest pod, ended bool) {
	c.podsMutex.Lock()
	defer c.podsMutex.Unlock()
	c.running = append(c.running, newest)
	oldest = c.running[0]
	if ended = newest.bound.Sub(oldest.bound) >= *podLife; ended {
		c.running = c.running[1:]
	}
	return oldest, ended
}

// compact compacts periodically, as kube-apiserver does: each time to the revision that was current
// at the previous compaction.
func (c *cluster) compact() {
	old := c.newest.Load()
	for range time.Tick(*compactEvery) {
		next := c.newest.Load()
		if _, err := c.kvs[0].Compact(c.ctx, &pb.CompactionRequest{Revision: old}); err != nil && !compacted(err) {
			c.fail(fmt.Errorf("compaction: %w", err))
		}
		old = next
	}
}

// write sends a transaction and records its result.
func (c *cluster) write(kv pb.KVClient, txn *pb.TxnRequest, due time.Time) (revision int64, ok bool) {
	revision, err := c.send(kv, txn)
	c.count(due, err)
	return revision, err == nil
}

func (c *cluster) send(kv pb.KVClient, txn *pb.TxnRequest) (int64, error) {
	response, err := kv.Txn(c.ctx, txn)
	if err != nil {
		return 0, err
	}
	if !response.Succeeded {
		return 0, fmt.Errorf("%s: the compare failed", txn.Compare[0].Key)
	}
	c.newest.Store(response.Header.Revision)
	return response.Header.Revision, nil
}
