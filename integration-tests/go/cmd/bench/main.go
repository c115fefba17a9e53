// Command bench compares Rowan with etcd and kine on this machine, and prints a Markdown table. It
// runs one server at a time, and drives each with the same requests from the load command. If an
// operation fails on Rowan or etcd, bench exits with status 1. Run it with
// integration-tests/benchmarks/run, which first builds its dependencies.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

var (
	root     = flag.String("root", ".", "root directory of the Rowan repository")
	bin      = flag.String("bin", "", "directory containing the etcd, etcdctl, etcdutl, kine, kube-apiserver, load and breadth binaries")
	postgres = flag.String("postgres", "", "directory containing the PostgreSQL binaries initdb and postgres")
	work     = flag.String("work", "", "directory for the servers' data, on the disk under test")
	rounds   = flag.Int("rounds", 3, "number of rounds; each result is the median over all rounds")
	quick    = flag.Bool("quick", false, "run only a few operations to test the benchmark itself; the results are not meaningful")
	only     = flag.String("only", "", "comma-separated list of systems to run (default all)")
	three    = flag.Bool("quorum", false, "compare a three-member quorum with a three-member etcd cluster")
	shared   = flag.Bool("instances", false, "measure several instances that share one database")
	url      = flag.String("url", "", "with -instances: endpoint of an empty database to use instead of starting PostgreSQL")
	delay    = flag.Duration("delay", 0, "with -instances: latency to add to each round trip to PostgreSQL")
	limit    = flag.Int("memory", 0, "with -soak or -small: run each server in a cgroup with this memory limit in MiB; requires root")
	secure   = flag.Bool("tls", false, "use mutual TLS for clients and peers")
	seconds  = flag.Int("seconds", 0, "with -cluster or -idle: measurement duration in seconds (default 30 and 60, respectively)")
	checks   = flag.Bool("check", false, "validate the flags and exit")
	out      = flag.String("out", "", "also write the table to this file")
	redraw   = flag.String("plot", "", "plot these comma-separated CSV files from soak runs in one chart, write it to -out and exit")
)

// sizes contains the operation and key counts for a run.
type sizes struct{ warm, ops, lone, memoryKeys, keys, reads, watched, million int }

var (
	full  = sizes{warm: 80_000, ops: 50_000, lone: 2_000, memoryKeys: 20_000, keys: 100_000, reads: 3_000, watched: 2_000, million: 1_000_000}
	small = sizes{warm: 500, ops: 500, lone: 100, memoryKeys: 1_000, keys: 2_000, reads: 100, watched: 50, million: 5_000}
)

// unlessQuick returns the usual value, or the short one if -quick is set.
func unlessQuick[T any](usual, short T) T {
	if *quick {
		return short
	}
	return usual
}

func main() {
	flag.Parse()
	if err := checkFlags(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(2)
	}
	if *checks {
		return
	}
	if *barsOf != "" {
		if err := barsFile(*barsOf, *out); err != nil {
			fmt.Fprintln(os.Stderr, "bench:", err)
			os.Exit(1)
		}
		return
	}
	if *redraw != "" {
		if err := plotFiles(strings.Split(*redraw, ","), *out); err != nil {
			fmt.Fprintln(os.Stderr, "bench:", err)
			os.Exit(1)
		}
		return
	}
	if *bin == "" || *postgres == "" || *work == "" {
		fmt.Fprintln(os.Stderr, "bench: -bin, -postgres and -work are required; run the benchmark with integration-tests/benchmarks/run")
		os.Exit(2)
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// modes are the mutually exclusive flags that select what is measured.
var modes = []string{"soak", "cluster", "first-minute", "idle", "large", "quorum", "newcomers", "console", "history", "backup", "instances", "streams", "flood", "small", "restart", "api", "commands"}

// positive lists the flags whose value must be at least 1 if it is given. Most of them default to
// 0, which means unset.
var positive = []string{"rounds", "seconds", "soak", "large", "memory", "streams", "pod"}

// checkFlags validates the flags up front, because the builds and the measurement may take an hour.
func checkFlags() error {
	var chosen []string
	var notPositive error
	flag.Visit(func(f *flag.Flag) {
		if slices.Contains(modes, f.Name) {
			chosen = append(chosen, "-"+f.Name)
		}
		if number, err := strconv.Atoi(f.Value.String()); err == nil && number < 1 && slices.Contains(positive, f.Name) {
			notPositive = fmt.Errorf("-%s must be positive", f.Name)
		}
	})
	if notPositive != nil {
		return notPositive
	}
	if len(chosen) > 1 {
		return fmt.Errorf("%s are different modes; run one at a time", strings.Join(chosen, " and "))
	}
	if flag.NArg() > 0 && !*wholeAPI {
		return fmt.Errorf("unexpected argument %q; separate the values of a list with commas", flag.Arg(0))
	}
	if _, err := parseCounts(*nodeCounts); err != nil && slices.Contains(chosen, "-cluster") {
		return err
	}
	if _, err := os.Stat(filepath.Dir(*out)); err != nil {
		return fmt.Errorf("-out must be in an existing directory: %w", err)
	}
	if *limit > 0 && *minutes < 1 && !*smallMachine {
		return errors.New("-memory needs -soak or -small")
	}
	if *smallMachine && *limit == 0 {
		return errors.New("-small needs -memory")
	}
	if (*cycle != 0 || *podBytes != 0) && *nodeCounts == "" {
		return errors.New("-cycle and -pod need -cluster")
	}
	if *seconds > 0 && *nodeCounts == "" && !*idle {
		return errors.New("-seconds needs -cluster or -idle")
	}
	if *delay < 0 || *delay > 0 && (!*shared || *url != "") {
		return errors.New("-delay must be positive, and needs -instances without -url")
	}
	if given := flag.Lookup("clients"); given.Value.String() != given.DefValue && (!*shared || *clients < equals) {
		return fmt.Errorf("-clients must be at least %d, and needs -instances", equals)
	}
	if *secure && (*console || *commands) {
		return errors.New("-console and -commands don't support -tls")
	}
	if *earlier != "" {
		if _, err := os.Stat(launcher(*earlier)); err != nil {
			return fmt.Errorf("-before needs a checkout of Rowan: %w", err)
		}
	}
	return nil
}

func run() error {
	var err error
	if scratch, err = makeScratch(*work); err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	size := unlessQuick(full, small)
	if *secure {
		if issuer, err = newAuthority(); err != nil {
			return err
		}
	}
	if *commands {
		return measureCommands(size)
	}
	if *wholeAPI {
		return measureAPI()
	}
	if *minutes > 0 {
		return soak()
	}
	if *nodeCounts != "" {
		return measureNodes()
	}
	if *firstMinute {
		return measureFirstMinute()
	}
	if *idle {
		return measureIdle()
	}
	if *large > 0 {
		return measureLarge()
	}
	if *streams > 0 {
		return measureStreams()
	}
	if *flooding {
		return measureFloods()
	}
	if *smallMachine {
		return measureSmallMachine(size)
	}
	if *restart {
		return measureRestarts(size)
	}
	if *three {
		return measureQuorum(size)
	}
	if *newcomers {
		return measureNewcomers(size)
	}
	if *console {
		return measureConsole(size)
	}
	if *keeping {
		return measureHistory(size)
	}
	if *backingUp {
		return measureBackup(size)
	}
	if *shared {
		return measureInstances(size)
	}
	selected, err := choose(systems())
	if err != nil {
		return err
	}
	figures, failures := results{}, ""
	for round := range *rounds {
		for _, s := range selected {
			fmt.Fprintf(os.Stderr, "bench: round %d of %d, %s\n", round+1, *rounds, s.name)
			for _, part := range []func(system, sizes, results) error{measureRequests, measureManyKeys} {
				err := part(s, size, figures)
				if err != nil && !isKine(s) {
					return fmt.Errorf("%s: %w", s.name, err)
				}
				if err != nil {
					// kine rejects writes when it is overloaded. This is reported as a result, so
					// that the other systems' results aren't lost.
					fmt.Fprintf(os.Stderr, "bench: %s: %v\n", s.name, err)
					failures += fmt.Sprintf("\n%s failed in round %d, so some of its figures are missing.\n", s.name, round+1)
				}
			}
		}
	}
	return report(table(selected, size, figures) + failures)
}
