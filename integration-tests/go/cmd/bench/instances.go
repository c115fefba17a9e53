package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var clients = flag.Int("clients", 63, "with -instances: number of clients, distributed across the instances")

const (
	// equals is the number of instances that share the database.
	equals = 3

	// idleFor is how long an instance without clients is observed, after a delay of idleAfter.
	idleFor   = 30 * time.Second
	idleAfter = 30 * time.Second

	// eventGap is the pause between writes when measuring how quickly their events reach another
	// instance.
	eventGap = 20 * time.Millisecond
)

// share is a group of instances and the database that they share, which is either a dedicated
// PostgreSQL server or the database given by -url.
type share struct {
	instance
	servers []*instance
	relay   net.Listener // set only with -delay, in which case dbAddress and url point to it
}

// measureInstances measures several instances that share one database. It prints their combined
// throughput compared with a single instance, how evenly it is divided, how quickly one instance's
// events reach another, and the load that an idle instance puts on the database. If one system
// fails, the others are still measured.
func measureInstances(size sizes) error {
	var defaults []string
	if *url != "" {
		// Only one system runs by default, because all of them would use the same database.
		defaults = []string{"rowan-postgres"}
	}
	selected, err := choose(slices.DeleteFunc(systems(), func(s system) bool { return !s.database }), defaults...)
	if err != nil {
		return err
	}
	cells := map[string]shareCells{}
	var failures []error
	for _, s := range selected {
		fmt.Fprintf(os.Stderr, "bench: %s\n", s.name)
		cells[s.name] = shareCells{}
		if err := cells[s.name].measure(s, size); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", s.name, err))
		}
	}
	return errors.Join(append(failures, report(instancesTable(namesOf(selected), cells)))...)
}

// shareCells contains one system's table cells, keyed by row.
type shareCells map[string]string

func instancesTable(names []string, cells map[string]shareCells) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nValues are 1 KiB. Each database round trip is delayed by %s. Ratios to a single instance are in parentheses.\n\n",
		machine(), *delay)
	writeHeader(&b, names...)
	for _, m := range []struct{ id, title string }{
		{"one", fmt.Sprintf("create, %d clients, one instance", *clients)},
		{"all", fmt.Sprintf("create, %d clients, %d instances", *clients, equals)},
		{"each", "each of them"},
		{"trip", "median round trip to the database: idle / one instance / all"},
		{"event", fmt.Sprintf("event at another instance after the answer, a write every %s: p50 / p99 / longest", eventGap)},
		{"idle", "an idle instance of two"},
	} {
		writeRow(&b, m.title, names, func(name string) string { return cmp.Or(cells[name][m.id], nothing) })
	}
	return b.String()
}

func (c shareCells) measure(s system, size sizes) error {
	one, err := measureCreates(s, size, 1)
	if err != nil {
		return err
	}
	c["one"] = fmt.Sprintf("%.0f/s", one.rates[0])
	all, err := measureCreates(s, size, equals)
	if err != nil {
		return err
	}
	together := 0.0
	var each []string
	for _, rate := range all.rates {
		together += rate
		each = append(each, fmt.Sprintf("%.0f/s", rate))
	}
	c["all"], c["each"] = fmt.Sprintf("%.0f/s (%.2f)", together, together/one.rates[0]), strings.Join(each, ", ")
	if *url == "" {
		c["trip"] = fmt.Sprintf("%.2f / %.2f / %.2f ms", one.idleTripMs, one.busyTripMs, all.busyTripMs)
	}
	if isKine(s) {
		// kine instances don't list each other as members, and poll for events only once a second.
		return nil
	}
	if c["event"], err = eventLatency(s, size); err != nil || *url != "" {
		return err
	}
	c["idle"], err = idleCost(s)
	return err
}

func openShare(of system, count int, flags ...string) (*share, error) {
	folder, err := os.MkdirTemp(scratch, "instances-")
	if err != nil {
		return nil, err
	}
	s := &share{instance: instance{folder: folder, url: *url}}
	if err := os.Mkdir(s.data(), 0o700); err != nil {
		return nil, err
	}
	if s.url == "" {
		if err := s.startDistantPostgres(flags...); err != nil {
			s.close()
			return nil, err
		}
	}
	for n := range count {
		i := &instance{system: of, folder: filepath.Join(folder, strconv.Itoa(n)), url: s.url}
		if err := os.Mkdir(i.folder, 0o700); err == nil {
			_, err = i.startServer()
		}
		s.servers = append(s.servers, i)
		if err != nil {
			s.close()
			return nil, err
		}
	}
	return s, nil
}

func (s *share) startDistantPostgres(flags ...string) (err error) {
	if err = s.startPostgres(flags...); err != nil || *delay == 0 {
		return err
	}
	if s.relay, err = startRelay(s.dbAddress, *delay); err != nil {
		return err
	}
	s.dbAddress = s.relay.Addr().String()
	s.url = postgresURL(s.dbAddress)
	return nil
}

func (s *share) close() {
	for _, i := range s.servers {
		i.stopServer()
	}
	if s.relay != nil {
		s.relay.Close()
	}
	s.instance.close()
}

// creates contains each instance's creates per second, and the round-trip time to PostgreSQL before
// and during the load.
type creates struct {
	rates                  []float64
	idleTripMs, busyTripMs float64
}

// measureCreates runs a create workload on count instances concurrently, with the clients spread
// evenly across them.
func measureCreates(of system, size sizes, count int) (c creates, err error) {
	s, err := openShare(of, count)
	if err != nil {
		return c, err
	}
	defer s.close()
	if c.idleTripMs, err = s.roundTripDuring(func() error { time.Sleep(time.Second); return nil }); err != nil {
		return c, err
	}
	if _, err := s.createAtOnce(fmt.Sprintf("/registry/warm%d/", time.Now().UnixNano()), size.warm, unlessQuick(shareWarmSeconds, 1)); err != nil {
		return c, err
	}
	c.busyTripMs, err = s.roundTripDuring(func() (err error) {
		// The run is limited by time instead of by operation count, so that all instances are under
		// load throughout.
		c.rates, err = s.createAtOnce(fmt.Sprintf("/registry/load%d/", time.Now().UnixNano()), size.ops*100, unlessQuick(rateSeconds, 1))
		return err
	})
	return c, err
}

// roundTripDuring runs a task, and measures the round-trip time to the database while it runs. With
// -url, it only runs the task.
func (s *share) roundTripDuring(task func() error) (float64, error) {
	if s.db == nil {
		return 0, task()
	}
	ctx, end := context.WithCancel(context.Background())
	failed := make(chan error, 1)
	go func() {
		defer end()
		failed <- task()
	}()
	took, err := roundTrip(ctx, s.dbAddress)
	return took, errors.Join(<-failed, err)
}

// shareWarmSeconds limits the warm-up of several instances, which is slow because each JIT-compiles
// its own code on the same CPUs.
const shareWarmSeconds = 60

// rateSeconds is the period over which the instances' throughput is compared.
const rateSeconds = 15

func (s *share) createAtOnce(prefix string, n, seconds int) ([]float64, error) {
	rates := make([]float64, len(s.servers))
	failures := make([]error, len(s.servers))
	done := make(chan struct{})
	for k, i := range s.servers {
		go func() {
			defer func() { done <- struct{}{} }()
			lines, err := i.loadFor(seconds, "create", prefix+strconv.Itoa(k)+"/", *clients/len(s.servers), n, 0, 1024)
			if err == nil {
				rates[k] = lines[0].OpsPerSec
			}
			failures[k] = err
		}()
	}
	for range s.servers {
		<-done
	}
	return rates, errors.Join(failures...)
}

// eventLatency measures the time from a write's response on one instance until a watcher on another
// instance receives the event.
func eventLatency(of system, size sizes) (string, error) {
	s, err := openShare(of, 2)
	if err != nil {
		return "", err
	}
	defer s.close()
	var conns [2]*clientv3.Client
	for k, i := range s.servers {
		if conns[k], err = i.dial(); err != nil {
			return "", err
		}
		defer conns[k].Close()
	}
	ctx, cancel := context.WithTimeout(context.Background(), startMax)
	defer cancel()
	prefix := fmt.Sprintf("/event%d/", time.Now().UnixNano())
	if err := awaitMembers(ctx, conns[0], 2); err != nil {
		return "", err
	}
	watch := conns[1].Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	if created := <-watch; !created.Created {
		return "", fmt.Errorf("creating the watch: %w", created.Err())
	}
	var took []time.Duration
	for n := range size.lone {
		if _, err := conns[0].Put(ctx, prefix+strconv.Itoa(n), "v"); err != nil {
			return "", err
		}
		answered := time.Now()
		if response, ok := <-watch; !ok || response.Err() != nil || len(response.Events) != 1 {
			return "", fmt.Errorf("expected exactly one event, got %v: %w", response.Events, response.Err())
		}
		if n >= size.lone/4 { // the first quarter of the writes is a warm-up
			took = append(took, time.Since(answered))
		}
		time.Sleep(eventGap)
	}
	slices.Sort(took)
	return fmt.Sprintf("%.2f / %.2f / %.2f ms", millis(took[len(took)/2]), millis(took[len(took)*99/100]), millis(took[len(took)-1])), nil
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func awaitMembers(ctx context.Context, c *clientv3.Client, count int) error {
	for {
		list, err := c.MemberList(ctx)
		if err != nil || len(list.Members) == count {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// idleCost counts the statements that the database logs for an instance without clients, and the
// connections that the instance keeps open.
func idleCost(of system) (string, error) {
	s, err := openShare(of, 2, "-c", "log_statement=all")
	if err != nil {
		return "", err
	}
	defer s.close()
	time.Sleep(unlessQuick(idleAfter, 0))
	before, err := s.statements()
	if err != nil {
		return "", err
	}
	window := unlessQuick(idleFor, time.Second)
	time.Sleep(window)
	after, err := s.statements()
	if err != nil {
		return "", err
	}
	connections, err := s.connections()
	if err != nil {
		return "", err
	}
	n := float64(len(s.servers))
	return fmt.Sprintf("%.2f statements/s, %.1f connections", float64(after-before)/window.Seconds()/n, float64(connections)/n), nil
}

func (s *share) statements() (int, error) {
	text, err := os.ReadFile(filepath.Join(s.folder, "postgres.log"))
	return strings.Count(string(text), "LOG:  execute ") + strings.Count(string(text), "LOG:  statement: "), err
}

// connections counts the PostgreSQL processes that serve a client connection, identifying them by
// their process titles.
func (s *share) connections() (int, error) {
	titles, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		return 0, err
	}
	count := 0
	for _, title := range titles {
		text, err := os.ReadFile(title)
		parent := parentOf(filepath.Dir(title))
		if err == nil && parent == s.db.command.Process.Pid && strings.Contains(string(text), " 127.0.0.1(") {
			count++
		}
	}
	return count, nil
}

func parentOf(process string) int {
	text, err := os.ReadFile(filepath.Join(process, "stat"))
	if err != nil {
		return 0 // the process has exited
	}
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	parent, _ := strconv.Atoi(fields[1])
	return parent
}
