package main

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

var earlier = flag.String("before", "", "another checkout of Rowan to compare with; adds the systems before-sqlite, before-postgres and before-quorum")

// quota is large enough for every benchmark.
const quota = "--quota-backend-bytes=34359738368"

// system is a single-server implementation of etcd's API, with the command that starts it.
type system struct {
	name     string
	database bool // whether it runs on PostgreSQL
	command  func(data, address, database string) []string
}

// quorumOf is an implementation of etcd's API that runs as three members, each of which accepts
// etcd's flags.
type quorumOf struct{ name, program string }

// subject is a system under test: either a single server or the members of a quorum.
type subject struct {
	name string
	open func() (*cluster, error)
}

func (s system) String() string   { return s.name }
func (q quorumOf) String() string { return q.name }
func (s subject) String() string  { return s.name }

// checkout is a version of Rowan. Its name is the prefix of its systems' names.
type checkout struct{ name, program string }

func checkouts() []checkout {
	all := []checkout{{"rowan", launcher(*root)}}
	if *earlier != "" {
		all = append(all, checkout{"before", launcher(*earlier)})
	}
	return all
}

// launcher returns the absolute path of the script that starts Rowan.
func launcher(folder string) string {
	path, _ := filepath.Abs(filepath.Join(folder, "rowan"))
	return path
}

// systems returns all single-server systems, in the order in which the tables list them.
func systems() []system {
	all := []system{{"etcd", false, func(data, address, _ string) []string {
		return []string{filepath.Join(*bin, "etcd"), "--data-dir=" + data, "--log-level=warn",
			"--listen-client-urls=http://" + address, "--advertise-client-urls=http://" + address,
			"--listen-peer-urls=http://127.0.0.1:0", quota}
	}}}
	for _, c := range checkouts() {
		all = append(all, system{c.name + "-sqlite", false, func(data, address, _ string) []string {
			return []string{c.program, "--data-dir=" + data, "--listen-client-urls=http://" + address, quota}
		}})
	}
	for _, c := range checkouts() {
		all = append(all, system{c.name + "-postgres", true, func(_, address, database string) []string {
			return []string{c.program, "--endpoint=" + database, "--listen-client-urls=http://" + address, quota}
		}})
	}
	return append(all,
		system{"kine-sqlite", false, func(data, address, _ string) []string {
			// These are kine's defaults, except for _synchronous. With kine's default of NORMAL, a
			// commit doesn't wait for the disk, whereas it does in all the other systems.
			return kineOver("sqlite://"+filepath.Join(data, "state.db")+"?_journal_mode=WAL&_busy_timeout=30000&_synchronous=FULL"+
				"&_txlock=immediate&_stmt_cache_size=20&cache=shared", address)
		}},
		system{"kine-postgres", true, func(_, address, database string) []string { return kineOver(database, address) }})
}

func kineOver(database, address string) []string {
	return []string{filepath.Join(*bin, "kine"), "--endpoint=" + database, "--listen-address=tcp://" + address, "--metrics-bind-address=0"}
}

func isKine(s system) bool { return strings.HasPrefix(s.name, "kine-") }

func quorums() []quorumOf {
	all := []quorumOf{{"etcd-quorum", filepath.Join(*bin, "etcd")}}
	for _, c := range checkouts() {
		all = append(all, quorumOf{c.name + "-quorum", c.program})
	}
	return all
}

// subjects returns the given single servers, followed by all quorums.
func subjects(single []system) []subject {
	var all []subject
	for _, s := range single {
		all = append(all, subject{s.name, func() (*cluster, error) {
			i, _, err := open(s)
			if err != nil {
				return nil, err
			}
			return &cluster{folder: i.folder, members: []*instance{i}}, nil
		}})
	}
	for _, q := range quorums() {
		all = append(all, subject{q.name, func() (*cluster, error) { return openCluster(q) }})
	}
	return all
}

func namesOf[T fmt.Stringer](all []T) []string {
	var names []string
	for _, each := range all {
		names = append(names, each.String())
	}
	return names
}

// choose returns the systems selected by -only. Without -only it returns the defaults, or all
// systems if there are no defaults.
func choose[T fmt.Stringer](all []T, defaults ...string) ([]T, error) {
	known, wanted := namesOf(all), defaults
	if *only != "" {
		wanted = strings.Split(*only, ",")
	}
	for _, name := range wanted {
		if strings.HasPrefix(name, "before-") && *earlier == "" {
			return nil, fmt.Errorf("-only: %s needs -before", name)
		}
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("-only: unknown system %q; this mode supports %s", name, strings.Join(known, ", "))
		}
	}
	if len(wanted) == 0 {
		return all, nil
	}
	return slices.DeleteFunc(slices.Clone(all), func(each T) bool { return !slices.Contains(wanted, each.String()) }), nil
}
