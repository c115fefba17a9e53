package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// quorumSeconds is the time limit for a measured workload on a quorum, and quorumWarmSeconds
	// the limit for a warm-up workload. The warm-up is long because three JIT compilers share the
	// CPUs with the load generator.
	quorumSeconds     = 30
	quorumWarmSeconds = 60

	// losses is the number of times that the leader is killed. attemptGap is the interval between
	// the puts that probe for a new leader.
	losses     = 5
	attemptGap = 10 * time.Millisecond
)

// memberFlags returns a member's flags, which are the same for etcd and Rowan, so that an etcd
// operator has nothing new to learn.
func memberFlags(name, data, client, peer, cluster string) []string {
	return []string{"--name=" + name, "--data-dir=" + data, "--log-level=warn",
		"--listen-client-urls=http://" + client, "--advertise-client-urls=http://" + client,
		"--listen-peer-urls=http://" + peer, "--initial-advertise-peer-urls=http://" + peer,
		"--initial-cluster=" + cluster, quota}
}

// cluster is a set of three running members, all on this machine.
type cluster struct {
	folder   string
	members  []*instance
	database *instance // set only if the members share one
}

// measureQuorum compares a three-member Rowan quorum with a three-member etcd cluster, running one
// at a time.
func measureQuorum(size sizes) error {
	selected, err := choose(quorums())
	if err != nil {
		return err
	}
	results := results{}
	for round := range *rounds {
		for _, q := range selected {
			fmt.Fprintf(os.Stderr, "bench: round %d of %d, %s\n", round+1, *rounds, q.name)
			if err := measureCluster(q, size, results); err != nil {
				return fmt.Errorf("%s: %w", q.name, err)
			}
		}
	}
	return report(quorumTable(namesOf(selected), size, results))
}

func measureCluster(q quorumOf, size sizes, r results) error {
	began := time.Now()
	c, err := openCluster(q)
	if err != nil {
		return err
	}
	defer c.close()
	r.add("ready", q.name, sample{value: millis(time.Since(began))})
	for _, member := range c.members {
		processor, err := member.processor()
		if err != nil {
			return err
		}
		r.add("processor", q.name, sample{value: millis(processor)})
	}
	all := c.all()
	lines, err := all.loadFor(quorumSeconds, "fill", "/registry/memory/", 64, 0, size.memoryKeys, 1024)
	if err != nil {
		return err
	}
	r.add("first", q.name, sample{lines[0].OpsPerSec, lines[0].P50Ms, lines[0].P99Ms})
	if err := c.addLargest(r, "writing", q.name, "RssAnon:"); err != nil {
		return err
	}
	time.Sleep(settle)
	if err := c.addLargest(r, "memory", q.name, "VmRSS:"); err != nil {
		return err
	}
	if _, err = all.loadFor(quorumWarmSeconds, "create,get", "/registry/warm/", 64, 10*size.warm, 0, 1024); err != nil {
		return err
	}
	lines, err = all.loadFor(quorumSeconds, "create,get", "/registry/load/", 64, size.ops, 0, 1024)
	if err != nil {
		return err
	}
	for _, line := range lines {
		r.add(line.Workload+"-64", q.name, sample{line.OpsPerSec, line.P50Ms, line.P99Ms})
	}
	if err := c.addLargest(r, "reading", q.name, "RssAnon:"); err != nil {
		return err
	}
	if lines, err = all.loadFor(quorumSeconds, "create", "/registry/lone/", 1, size.lone, 0, 1024); err != nil {
		return err
	}
	r.add("create-1", q.name, sample{lines[0].OpsPerSec, lines[0].P50Ms, lines[0].P99Ms})
	for range losses {
		took, err := c.loseLeader()
		if err != nil {
			return err
		}
		r.add("leaderless", q.name, sample{value: millis(took)})
	}
	return nil
}

// addLargest records the largest value of a /proc/PID/status field across the members.
func (c *cluster) addLargest(r results, measure, name, field string) error {
	most := 0.0
	for _, member := range c.members {
		memory, err := member.status(field)
		if err != nil {
			return err
		}
		most = max(most, memory)
	}
	r.add(measure, name, sample{value: most})
	return nil
}

func openCluster(q quorumOf) (*cluster, error) {
	folder, err := os.MkdirTemp(scratch, q.name+"-")
	if err != nil {
		return nil, err
	}
	c := &cluster{folder: folder}
	addresses, err := freeAddresses(2 * equals)
	if err != nil {
		return nil, err
	}
	peers, clients := addresses[:equals], addresses[equals:]
	var listed []string
	for n, peer := range peers {
		listed = append(listed, fmt.Sprintf("m%d=http://%s", n, peer))
	}
	for n, client := range clients {
		own := filepath.Join(folder, strconv.Itoa(n))
		if err := os.Mkdir(own, 0o700); err != nil {
			return nil, err
		}
		arguments := append([]string{q.program},
			memberFlags(fmt.Sprintf("m%d", n), filepath.Join(own, "data"), client, peers[n], strings.Join(listed, ","))...)
		if issuer != nil {
			arguments = issuer.join(arguments, peers)
		}
		s := system{q.name, false, func(_, _, _ string) []string { return arguments }}
		c.members = append(c.members, &instance{system: s, folder: own, address: client})
	}
	for _, member := range c.members {
		if err := member.launch(); err != nil {
			c.close()
			return nil, err
		}
	}
	for _, member := range c.members {
		if err := member.awaitServing(); err != nil {
			c.close()
			return nil, err
		}
	}
	return c, nil
}

// all returns a pseudo-instance that represents the whole cluster to the load generator. It has the
// addresses of all members, which clients use in rotation.
func (c *cluster) all() *instance {
	var addresses []string
	for _, member := range c.members {
		addresses = append(addresses, member.address)
	}
	return &instance{address: strings.Join(addresses, ",")}
}

func (c *cluster) close() {
	for _, member := range c.members {
		member.close()
	}
	if c.database != nil {
		c.database.close()
	}
	os.RemoveAll(c.folder)
}

// discard is like close, but kills the servers instead of waiting for them, because an overloaded
// server may take a minute to stop.
func (c *cluster) discard() {
	for _, member := range c.members {
		_ = member.server.command.Process.Kill()
	}
	c.close()
}

// loseLeader kills the leader with SIGKILL, and returns the time until another member acknowledges
// a put. It keeps sending new puts, because a put that was in flight to the dead leader may be
// lost. Finally it restarts the killed member.
func (c *cluster) loseLeader() (time.Duration, error) {
	ctx, cancel := context.WithTimeout(context.Background(), startMax)
	defer cancel()
	leader, err := c.leader(ctx)
	if err != nil {
		return 0, err
	}
	var others []*clientv3.Client
	for _, member := range c.members {
		if member == leader {
			continue
		}
		client, err := member.dial()
		if err != nil {
			return 0, err
		}
		defer client.Close()
		// This put establishes the connection before the leader is killed.
		if _, err := client.Put(ctx, "/loss/before", "v"); err != nil {
			return 0, err
		}
		others = append(others, client)
	}
	killed := time.Now()
	leader.server.stop(syscall.SIGKILL)
	acknowledged := make(chan time.Duration, 1)
	attempts, stop := context.WithCancel(ctx)
	for n := 0; ; n++ {
		for _, client := range others {
			go func() {
				if _, err := client.Put(attempts, "/loss/after", strconv.Itoa(n)); err == nil {
					select {
					case acknowledged <- time.Since(killed):
					default:
					}
				}
			}()
		}
		select {
		case took := <-acknowledged:
			stop()
			if err := leader.launch(); err != nil {
				return 0, err
			}
			return took, errors.Join(leader.awaitServing(), c.awaitHealth(ctx))
		case <-ctx.Done():
			stop()
			return 0, fmt.Errorf("no member acknowledged a put: %w", ctx.Err())
		case <-time.After(attemptGap):
		}
	}
}

// leader returns the member that reports itself as the leader.
func (c *cluster) leader(ctx context.Context) (*instance, error) {
	client, err := c.members[0].dial()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	for ctx.Err() == nil {
		for _, member := range c.members {
			status, err := client.Status(ctx, member.address)
			if err == nil && status.Leader == status.Header.MemberId {
				return member, nil
			}
		}
		time.Sleep(attemptGap)
	}
	return nil, fmt.Errorf("no leader was elected: %w", ctx.Err())
}

// awaitHealth waits until every member has caught up with all acknowledged writes.
func (c *cluster) awaitHealth(ctx context.Context) error {
	for _, member := range c.members {
		if err := member.server.await(member.read); err != nil {
			return err
		}
	}
	_, err := c.leader(ctx)
	return err
}

func quorumTable(names []string, size sizes, r results) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nThree members and their clients run on one machine, and the clients use the members round-robin. "+
		"Values are 1 KiB. Memory is the highest usage of any member with %d keys stored. "+
		"The time without a leader runs from a kill -9 of "+
		"the leader to the first put that another member acknowledges, and is measured %d times per round. "+
		"Results are medians of %d rounds; latencies are "+
		"p50 / p99. Ratios to etcd are in parentheses. Every commit is synced to disk.\n\n",
		machine(), size.memoryKeys, losses, *rounds)
	writeHeader(&b, names...)
	for _, m := range []row{
		{"create-64", "create, 64 clients", "/s"},
		{"get-64", "linearizable get, 64 clients", "/s"},
		{"create-1", "create, 1 client", "/s"},
		{"first", fmt.Sprintf("the first %d creates after the start", size.memoryKeys), "/s"},
		{"leaderless", "without a leader", "ms"},
		{"memory", "memory of a member", "MiB"},
		{"writing", "its anonymous memory right after the first creates", "MiB"},
		{"reading", "its anonymous memory after all creates and gets", "MiB"},
		{"ready", "start until all serve, empty", "ms"},
		{"processor", "processor time of a member then", "ms"},
	} {
		writeRow(&b, m.title, names, func(name string) string {
			text := cell(r[m.id][name], r[m.id]["etcd-quorum"], m.unit)
			if m.id == "leaderless" {
				text += longest(r[m.id][name])
			}
			return text
		})
	}
	return b.String()
}

func longest(samples []sample) string {
	worst := slices.MaxFunc(samples, func(a, b sample) int { return int(a.value - b.value) })
	return fmt.Sprintf(", longest %.0f ms", worst.value)
}
