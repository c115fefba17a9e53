package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

var known = []string{"fill", "create", "update", "put", "get", "list", "count", "delete", "watch", "soak"}

const (
	// fillClients is the concurrency of the fill workload, regardless of -clients. It is enough to
	// saturate any store.
	fillClients = 64
	// scanPage is the number of keys per response when reading revisions. kube-apiserver pages its
	// own reads in the same way.
	scanPage = 10_000
)

// space tracks the keys under the prefix, both those that existed at startup and those that this
// process has written.
type space struct {
	conns []*clientv3.Client
	value string
	total int
	// The mod revision of each key, indexed by key number, or 0 if it is unknown. The length equals
	// total.
	revisions []int64
}

func openSpace(conns []*clientv3.Client) (*space, error) {
	value := make([]byte, *valueSize)
	rand.Read(value)
	ctx, cancel := requestContext()
	defer cancel()
	r, err := conns[0].Get(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return nil, fmt.Errorf("counting the existing keys: %w", err)
	}
	return &space{conns: conns, value: string(value), total: int(r.Count), revisions: make([]int64, r.Count)}, nil
}

func key(i int) string { return fmt.Sprintf("%s%08d", *prefix, i) }

func (s *space) workload(name string) (result, error) {
	limit := time.Duration(*seconds) * time.Second
	switch name {
	case "fill":
		return s.create(name, fillClients, max(*keys-s.total, 0), time.Hour), nil
	case "create":
		return s.create(name, *clients, *n, limit), nil
	case "watch":
		return s.watch(limit)
	}
	if s.total < *clients {
		return result{}, fmt.Errorf("%d keys under %s are too few for %d clients", s.total, *prefix, *clients)
	}
	switch name {
	case "update", "delete", "soak":
		if err := s.readRevisions(); err != nil {
			return result{}, err
		}
		if name == "soak" {
			return s.soak(limit)
		}
		if name == "delete" {
			return s.delete(limit), nil
		}
		return s.each(name, limit, s.update), nil
	case "put":
		return s.each(name, limit, s.put), nil
	case "get":
		return s.each(name, limit, s.get), nil
	case "list":
		return s.each(name, limit, s.list), nil
	default:
		return s.each(name, limit, s.count), nil
	}
}

func (s *space) each(name string, limit time.Duration, op func(w *worker) error) result {
	r, _ := s.run(name, *clients, *n, limit, func(w *worker, _ int) error { return op(w) })
	return r
}

// create adds up to count keys, using the same transaction as kube-apiserver's create.
func (s *space) create(name string, workers, count int, limit time.Duration) result {
	first := s.total
	s.revisions = append(s.revisions, make([]int64, count)...)
	r, started := s.run(name, workers, count, limit, func(w *worker, i int) (err error) {
		s.revisions[first+i], err = putIfUnchanged(w.client, key(first+i), s.value, 0)
		return err
	})
	s.total += started
	s.revisions = s.revisions[:s.total]
	return r
}

func (s *space) update(w *worker) (err error) {
	i := w.own(s.total)
	s.revisions[i], err = putIfUnchanged(w.client, key(i), s.value, s.revisions[i])
	return err
}

func (s *space) put(w *worker) error {
	i := w.own(s.total)
	ctx, cancel := requestContext()
	defer cancel()
	r, err := w.client.Put(ctx, key(i), s.value)
	if err == nil {
		s.revisions[i] = r.Header.Revision
	}
	return err
}

// get performs a linearizable read of one key.
func (s *space) get(w *worker) error {
	ctx, cancel := requestContext()
	defer cancel()
	k := key(w.rand.IntN(s.total))
	r, err := kv(w.client).Range(ctx, &pb.RangeRequest{Key: []byte(k)})
	if err == nil && len(r.Kvs) != 1 {
		err = fmt.Errorf("%s is missing", k)
	}
	return err
}

// list reads one full page from a random position, as a paginated list does.
func (s *space) list(w *worker) error {
	_, err := s.readKeys(w.client, w.rand.IntN(max(s.total-*page, 0)+1), 0)
	return err
}

// readKeys reads one page, starting at key number first. It reads at the given revision, or at the
// current revision if that is 0, and returns the revision that it used.
func (s *space) readKeys(c *clientv3.Client, first int, revision int64) (int64, error) {
	ctx, cancel := requestContext()
	defer cancel()
	r, err := kv(c).Range(ctx, &pb.RangeRequest{Key: []byte(key(first)),
		RangeEnd: []byte(clientv3.GetPrefixRangeEnd(*prefix)), Limit: int64(*page), Revision: revision})
	if err != nil {
		return 0, err
	}
	if want := min(*page, s.total-first); len(r.Kvs) != want || r.Count != int64(s.total-first) {
		return 0, fmt.Errorf("page of %d keys, count %d from %s; want %d, %d", len(r.Kvs), r.Count, key(first), want, s.total-first)
	}
	return cmp.Or(revision, r.Header.Revision), nil
}

func (s *space) count(w *worker) error {
	ctx, cancel := requestContext()
	defer cancel()
	r, err := kv(w.client).Range(ctx, &pb.RangeRequest{Key: []byte(*prefix),
		RangeEnd: []byte(clientv3.GetPrefixRangeEnd(*prefix)), CountOnly: true})
	if err == nil && r.Count != int64(s.total) {
		err = fmt.Errorf("count %d; want %d", r.Count, s.total)
	}
	return err
}

// delete removes up to n keys from the end.
func (s *space) delete(limit time.Duration) result {
	last := s.total - 1
	r, started := s.run("delete", *clients, min(*n, s.total), limit, func(w *worker, i int) error {
		ctx, cancel := requestContext()
		defer cancel()
		r, err := kv(w.client).Txn(ctx, deleteTxn(key(last-i), s.revisions[last-i]))
		if err == nil && !r.Succeeded {
			err = errors.New("delete refused: the key was changed by another client")
		}
		return err
	})
	s.total -= started
	s.revisions = s.revisions[:s.total]
	return r
}

// readRevisions reads the mod revisions of keys that an earlier run created.
func (s *space) readRevisions() error {
	for first := 0; first < s.total; first += scanPage {
		if s.known(first, min(first+scanPage, s.total)) {
			continue
		}
		if err := s.readPage(first); err != nil {
			return fmt.Errorf("reading revisions: %w", err)
		}
	}
	return nil
}

func (s *space) known(from, to int) bool {
	for _, revision := range s.revisions[from:to] {
		if revision == 0 {
			return false
		}
	}
	return true
}

func (s *space) readPage(first int) error {
	ctx, cancel := requestContext()
	defer cancel()
	r, err := s.conns[0].Get(ctx, key(first), clientv3.WithRange(clientv3.GetPrefixRangeEnd(*prefix)),
		clientv3.WithLimit(scanPage), clientv3.WithKeysOnly())
	if err != nil {
		return err
	}
	for i, kv := range r.Kvs {
		number, err := strconv.Atoi(strings.TrimPrefix(string(kv.Key), *prefix))
		if err != nil || number != first+i {
			return fmt.Errorf("found %q where %q should be: the prefix has other keys", kv.Key, key(first+i))
		}
		s.revisions[number] = kv.ModRevision
	}
	return nil
}

// putIfUnchanged sends the transaction that kube-apiserver uses to create (if revision is 0) or
// update a key. It returns the new revision.
func putIfUnchanged(c *clientv3.Client, k, value string, revision int64) (int64, error) {
	ctx, cancel := requestContext()
	defer cancel()
	r, err := kv(c).Txn(ctx, putTxn(k, []byte(value), revision))
	if err != nil {
		return 0, err
	}
	if !r.Succeeded {
		return 0, fmt.Errorf("put refused: the key no longer has revision %d", revision)
	}
	return r.Header.Revision, nil
}

func putTxn(k string, value []byte, revision int64) *pb.TxnRequest {
	txn := &pb.TxnRequest{
		Compare: unchanged(k, revision),
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(k), Value: value}}}},
	}
	if revision != 0 {
		txn.Failure = get(k)
	}
	return txn
}

func deleteTxn(k string, revision int64) *pb.TxnRequest {
	return &pb.TxnRequest{
		Compare: unchanged(k, revision),
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(k)}}}},
		Failure: get(k),
	}
}

// kv returns the plain generated gRPC client. The less CPU the load generator uses, the better the
// results reflect the servers.
func kv(c *clientv3.Client) pb.KVClient { return pb.NewKVClient(c.ActiveConnection()) }

func unchanged(k string, revision int64) []*pb.Compare {
	return []*pb.Compare{{Target: pb.Compare_MOD, Key: []byte(k), TargetUnion: &pb.Compare_ModRevision{ModRevision: revision}}}
}

func get(k string) []*pb.RequestOp {
	return []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte(k)}}}}
}
