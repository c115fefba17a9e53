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

var clients = flag.Int("clients", 63, "with -instances: clients that share the instances")

const (
	// equals is how many instances share the database.
	equals = 3

	// idleFor is how long an instance without clients is looked at, after idleAfter.
	idleFor   = 30 * time.Second
	idleAfter = 30 * time.Second

	// eventGap is the time between two writes whose events are waited for at another instance.
	eventGap = 20 * time.Millisecond
)

// share is what the instances are measured over: a PostgreSQL server of its own, or the database that -url names.
type share struct {
	instance
	servers []*instance
	relay   net.Listener // with -delay; dbAddress and url then lead to it
}

// measureInstances prints what several instances over one database do: how fast together against one alone, how evenly,
// how soon one's events are at another, and what an idle one costs the database. An error of one system doesn't stop the others.
func measureInstances(size sizes) error {
	var defaults []string
	if *url != "" {
		defaults = []string{"rowan-postgres"} // the systems would share the database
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

// shareCells are a system's cells in the table, by row.
type shareCells map[string]string

func instancesTable(names []string, cells map[string]shareCells) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nValues of 1 KiB. Added to each round trip to the database: %s. In brackets the ratio to one instance.\n\n",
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
		return nil // its instances don't list each other, and poll for events once a second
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

// creates is what each instance creates a second, and the round trip to PostgreSQL before and during that load.
type creates struct {
	rates                  []float64
	idleTripMs, busyTripMs float64
}

// measureCreates loads so many instances at once, with the clients spread evenly over them.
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
		// The time is what ends it, so that each instance has the others beside it all the time.
		c.rates, err = s.createAtOnce(fmt.Sprintf("/registry/load%d/", time.Now().UnixNano()), size.ops*100, unlessQuick(rateSeconds, 1))
		return err
	})
	return c, err
}

// roundTripDuring runs a task and measures the round trip meanwhile, except with -url.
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

// shareWarmSeconds ends the warm-up of several instances: each compiles for itself, on the same processors.
const shareWarmSeconds = 60

// rateSeconds is how long rates of several instances are compared.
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

// eventLatency is the time from one instance's answer to the event at a watcher of another.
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
		return "", fmt.Errorf("no watcher: %w", created.Err())
	}
	var took []time.Duration
	for n := range size.lone {
		if _, err := conns[0].Put(ctx, prefix+strconv.Itoa(n), "v"); err != nil {
			return "", err
		}
		answered := time.Now()
		if response, ok := <-watch; !ok || response.Err() != nil || len(response.Events) != 1 {
			return "", fmt.Errorf("not one event: %v, %w", response.Events, response.Err())
		}
		if n >= size.lone/4 { // the first warm up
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

// idleCost counts the statements that the database logs for an instance without clients, and its connections.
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

// connections counts the server's processes that serve one, by their titles.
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
		return 0 // it has ended
	}
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	parent, _ := strconv.Atoi(fields[1])
	return parent
}
