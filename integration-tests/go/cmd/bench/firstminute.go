package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

var firstMinute = flag.Bool("first-minute", false, "run etcdctl check perf immediately after startup, and measure a quorum's startup time")

// starts is the number of times per round that each quorum is started, both with and without TLS.
// Several starts are needed because the first election takes a random time.
const starts = 3

// measureFirstMinute measures the performance of each system immediately after startup. If one
// system fails, the others are still measured.
func measureFirstMinute() error {
	selected, err := choose(subjects(systems()))
	if err != nil {
		return err
	}
	secured, err := newAuthority()
	if err != nil {
		return err
	}
	r := results{}
	var failures []error
	for round := range *rounds {
		for _, s := range selected {
			fmt.Fprintf(os.Stderr, "bench: round %d of %d, %s\n", round+1, *rounds, s.name)
			err := measureCheck(s, r)
			for n := 0; err == nil && isQuorum(s) && n < unlessQuick(starts, 1); n++ {
				err = errors.Join(measureStart(s, nil, "plain", r), measureStart(s, secured, "tls", r))
			}
			if err != nil {
				failures = append(failures, fmt.Errorf("%s: %w", s.name, err))
			}
		}
	}
	return errors.Join(append(failures, report(firstMinuteTable(selected, r)))...)
}

func isQuorum(s subject) bool { return slices.Contains(namesOf(quorums()), s.name) }

func measureCheck(s subject, r results) error {
	c, err := s.open()
	if err != nil {
		return err
	}
	defer c.discard()
	output, err := checkPerf(c.all().address)
	if err != nil {
		return err
	}
	result := parseCheck(output)
	if result.passed {
		r.add("passed", s.name, sample{})
	} else {
		r.add("failed", s.name, sample{})
		fmt.Fprint(os.Stderr, output)
	}
	if result.finished {
		r.add("slowest", s.name, sample{value: result.slowestMs})
		r.add("writes", s.name, sample{value: result.writesPerSecond})
	}
	return nil
}

// measureStart times the startup of a quorum with certificates from the given CA, or without TLS if
// the CA is nil. It ignores -tls.
func measureStart(s subject, a *authority, id string, r results) error {
	defer func(usual *authority) { issuer = usual }(issuer)
	issuer = a
	began := time.Now()
	c, err := s.open()
	if err != nil {
		return err
	}
	r.add(id, s.name, sample{value: millis(time.Since(began))})
	c.discard()
	return nil
}

func firstMinuteTable(selected []subject, r results) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n`etcdctl check perf --load m` runs immediately after the first read. Results are medians of %d rounds. "+
		"Ratios to an etcd cluster of the same size are in parentheses.\n\n", machine(), *rounds)
	writeHeader(&b, "passes", "slowest request", "in the worst round", "throughput")
	for _, s := range selected {
		base := "etcd"
		if isQuorum(s) {
			base = "etcd-quorum"
		}
		passed, slowest, worst := len(r["passed"][s.name]), r["slowest"][s.name], 0.0
		for _, each := range slowest {
			worst = max(worst, each.value)
		}
		writeCells(&b, s.name, fmt.Sprintf("%d of %d", passed, passed+len(r["failed"][s.name])), cell(slowest, r["slowest"][base], "ms"),
			cell(known(worst), nil, "ms"), cell(r["writes"][s.name], r["writes"][base], "writes/s"))
	}
	if r["tls"] == nil {
		return b.String()
	}
	b.WriteString("\nTime from startup until all three members serve requests. Ratios to startup without TLS are in parentheses.\n\n")
	writeHeader(&b, "without TLS", "mutual TLS for clients and peers")
	for _, s := range selected {
		if isQuorum(s) {
			writeCells(&b, s.name, cell(r["plain"][s.name], nil, "ms"), cell(r["tls"][s.name], r["plain"][s.name], "ms"))
		}
	}
	return b.String()
}
