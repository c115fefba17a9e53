// Command load drives an etcd v3 endpoint with the requests that kube-apiserver sends, and prints
// one JSON line for each workload. It exits with status 1 if any operation failed or returned a
// wrong result, and with status 2 if a flag is invalid.
//
//	load -endpoint 127.0.0.1:2379 -workloads create,update,get,list,watch,delete -clients 50 -n 20000
//	load -endpoint 127.0.0.1:2379 -workloads fill,list,count -keys 100000 -n 2000
//	load -endpoint 127.0.0.1:2379 -workloads cluster -nodes 30000 -seconds 30
//
// The cluster workload needs an empty store and uses its own keys. It reports failed operations in
// its last line, and exits with status 0.
//
// The keys under -prefix are always numbered consecutively from prefix+00000000: fill and create
// append keys, delete removes keys from the end, and the other workloads use the existing keys. As
// a result, any sequence of workloads and runs is valid, and every response can be checked.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

var (
	endpoint  = flag.String("endpoint", "127.0.0.1:2379", "comma-separated endpoints of the store")
	cacert    = flag.String("cacert", "", "PEM file of CA certificates for verifying the store; TLS is disabled if unset")
	cert      = flag.String("cert", "", "with -cacert: PEM file of the client certificate")
	certKey   = flag.String("key", "", "PEM file of the private key for -cert")
	workloads = flag.String("workloads", "create,update,get,list,watch,delete",
		"comma-separated workloads to run in order: fill, create, update, put, get, list, count, delete, watch, soak; or cluster alone")
	clients   = flag.Int("clients", 50, "number of concurrent clients")
	conns     = flag.Int("conns", 8, "number of gRPC connections shared by the clients and watchers")
	n         = flag.Int("n", 20000, "maximum number of operations per workload; for the watch workload, the number of puts")
	seconds   = flag.Int("seconds", 60, "time limit in seconds after which a workload starts no new operations; does not apply to fill")
	keys      = flag.Int("keys", 0, "number of keys under the prefix after the fill workload")
	valueSize = flag.Int("value", 1024, "size of a value in bytes, at least 8")
	prefix    = flag.String("prefix", "/registry/load/", "key prefix, which must not contain any other keys")
	page      = flag.Int("page", 500, "page size of a list request")
	watchers  = flag.Int("watchers", 100, "number of streams in the watch workload, or of watchers in the soak workload")
	rate      = flag.Int("rate", 2000, "updates per second in the soak workload")
	every     = flag.Duration("every", 10*time.Second, "reporting interval of the soak and cluster workloads")
	// This corresponds to kube-apiserver's --etcd-compaction-interval.
	compactEvery = flag.Duration("compact", 5*time.Minute, "compaction interval of the soak and cluster workloads, which compact to the revision of one interval earlier; 0 disables compaction")
	label        = flag.String("label", "", "label to include in every output line")
)

// requestTimeout is the time after which a request is considered failed. It is far above any
// healthy latency, and makes a stalled server fail the run instead of hanging it.
const requestTimeout = 30 * time.Second

func main() {
	flag.Parse()
	names := strings.Split(*workloads, ",")
	for _, name := range names {
		if !slices.Contains(known, name) && *workloads != "cluster" {
			usage("unknown workload %q", name)
		}
	}
	if min(*clients, *conns, *n, *seconds, *page, *watchers, *rate, *nodes) < 1 || *every <= 0 || *keys < 0 || *valueSize < 8 || flag.NArg() > 0 {
		usage("-clients, -conns, -n, -seconds, -page, -watchers, -rate, -nodes and -every must be positive, " +
			"-value must be at least 8, and positional arguments are not accepted")
	}
	if slices.Contains(names, "fill") && *keys == 0 {
		usage("fill needs -keys")
	}
	ok, err := runAll(names)
	if err != nil {
		fmt.Fprintln(os.Stderr, "load:", err)
	}
	if err != nil || !ok {
		os.Exit(1)
	}
}

func usage(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "load: "+format+"\n", args...)
	os.Exit(2)
}

func runAll(names []string) (ok bool, err error) {
	if *workloads == "cluster" {
		return true, runCluster()
	}
	cs := make([]*clientv3.Client, *conns)
	for i := range cs {
		if cs[i], err = dial(); err != nil {
			return false, err
		}
		defer cs[i].Close()
	}
	s, err := openSpace(cs)
	if err != nil {
		return false, err
	}
	ok = true
	for _, name := range names {
		r, err := s.workload(name)
		if err != nil {
			return false, fmt.Errorf("%s: %w", name, err)
		}
		printJSON(r)
		ok = ok && r.Errors == 0
	}
	return ok, nil
}

var largeResponses = grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1 << 30))

func dial() (*clientv3.Client, error) {
	secure, err := tlsConfig()
	if err != nil {
		return nil, err
	}
	return clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoint, ","), TLS: secure, Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{largeResponses}})
}

// tlsConfig returns the client's TLS configuration, or nil if -cacert is not set.
func tlsConfig() (*tls.Config, error) {
	if *cacert == "" {
		return nil, nil
	}
	text, err := os.ReadFile(*cacert)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(text)
	if *cert == "" {
		return config, nil
	}
	own, err := tls.LoadX509KeyPair(*cert, *certKey)
	config.Certificates = []tls.Certificate{own}
	return config, err
}

func requestContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), requestTimeout)
}
