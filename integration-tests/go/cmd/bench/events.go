package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// compactedSeconds is the age of the revision that the large compaction compacts to. More
	// recent revisions are still in use by list requests.
	compactedSeconds = 10

	// aftermath is how long after an event a slow response is still attributed to that event.
	aftermath = 5 * time.Second

	// before is the period preceding an event that serves as the baseline.
	before = 30 * time.Second
)

// events are the operations that an operator performs on a running system, one at a time. The
// result for an event is the slowest response around it.
var events = []struct {
	name string
	do   func(ctx context.Context, c *cluster) error
}{
	{"snapshot", saveSnapshot},
	{"compaction", compactAll},
	{"Defragment", defragment},
	{"new certificate", replaceCertificate},
}

// mark records when an event started and finished.
type mark struct {
	name       string
	begin, end time.Time
}

// cause triggers the events at even intervals while the load is running.
func (h *history) cause(ctx context.Context, c *cluster) error {
	for n, event := range events {
		if issuer == nil && event.name == "new certificate" {
			continue
		}
		due := h.start.Add(time.Duration(*minutes) * time.Minute * time.Duration(n+1) / time.Duration(len(events)+1))
		select {
		case <-time.After(time.Until(due)):
		case <-ctx.Done():
			return fmt.Errorf("the run finished before the %s event was due", event.name)
		}
		m := mark{name: event.name, begin: time.Now()}
		if err := event.do(ctx, c); err != nil {
			return fmt.Errorf("%s: %w", event.name, err)
		}
		m.end = time.Now()
		h.marks = append(h.marks, m)
	}
	return nil
}

// longest returns the highest response latency between from and to.
func (h *history) longest(from, to time.Time, of func(moment) answers) float64 {
	most := 0.0
	for _, m := range h.moments {
		for second, millis := range of(m).Longest {
			if second >= from.Unix() && second <= to.Unix() {
				most = max(most, millis)
			}
		}
	}
	return most
}

// saveSnapshot reads a complete snapshot and verifies its trailing checksum. It doesn't write the
// snapshot to a file, because the servers are using the disk.
func saveSnapshot(ctx context.Context, c *cluster) error {
	client, err := c.members[0].dial()
	if err != nil {
		return err
	}
	defer client.Close()
	snapshot, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer snapshot.Close()
	hash := sha256.New()
	var tail []byte
	for buffer := make([]byte, 1<<20); err == nil; {
		var n int
		n, err = snapshot.Read(buffer)
		tail = append(tail, buffer[:n]...)
		if rest := len(tail) - sha256.Size; rest > 0 {
			hash.Write(tail[:rest])
			tail = append(tail[:0], tail[rest:]...)
		}
	}
	if err == io.EOF && !bytes.Equal(hash.Sum(nil), tail) {
		return errors.New("snapshot checksum mismatch")
	}
	if err != io.EOF {
		return err
	}
	return nil
}

// compactAll compacts everything except the last few seconds of updates, and returns once the
// compacted revisions have been deleted from the database.
func compactAll(ctx context.Context, c *cluster) error {
	client, err := c.members[0].dial()
	if err != nil {
		return err
	}
	defer client.Close()
	newest, err := client.Get(ctx, "/registry/ready")
	if err != nil {
		return err
	}
	_, err = client.Compact(ctx, newest.Header.Revision-int64(*rate*compactedSeconds), clientv3.WithCompactPhysical())
	return err
}

// defragment defragments the members one at a time, as etcdctl defrag --cluster does.
func defragment(ctx context.Context, c *cluster) error {
	for _, member := range c.members {
		client, err := member.dial()
		if err != nil {
			return err
		}
		_, err = client.Defragment(ctx, member.address)
		client.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// replaceCertificate renews the server certificate, and returns once every server presents the new
// one.
func replaceCertificate(ctx context.Context, c *cluster) error {
	if err := issuer.renew(); err != nil {
		return err
	}
	for _, member := range c.members {
		for {
			shown, err := issuer.shownAt(member.address)
			if err != nil {
				return err
			}
			if shown {
				break
			}
			if ctx.Err() != nil {
				return ctx.Err()
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
	return nil
}
