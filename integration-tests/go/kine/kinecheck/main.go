// Command kinecheck connects to an etcd server through kine's packages, in the same way that K3s
// connects to its external datastore. It then performs the operations that K3s itself performs
// there: storing the cluster's certificates once, and replacing them. It prints "ok", or prints the
// reason and exits with status 1.
//
//	kinecheck -endpoint https://127.0.0.1:2379 [-cacert F] [-cert F -key F]
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/k3s-io/kine/pkg/client"
	"github.com/k3s-io/kine/pkg/endpoint"
	"github.com/k3s-io/kine/pkg/tls"
)

var (
	url    = flag.String("endpoint", "http://127.0.0.1:2379", "K3s' --datastore-endpoint")
	cacert = flag.String("cacert", "", "K3s' --datastore-cafile")
	cert   = flag.String("cert", "", "K3s' --datastore-certfile")
	key    = flag.String("key", "", "K3s' --datastore-keyfile")
)

func main() {
	flag.Parse()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "kinecheck:", err)
		os.Exit(1)
	}
	fmt.Println("ok")
}

func run(ctx context.Context) error {
	store, err := endpoint.Listen(ctx, endpoint.Config{
		Endpoint:         *url,
		BackendTLSConfig: tls.Config{CAFile: *cacert, CertFile: *cert, KeyFile: *key},
	})
	if err != nil {
		return err
	}
	if !store.LeaderElect || len(store.Endpoints) != 1 || store.Endpoints[0] != *url {
		return fmt.Errorf("kine returned %v instead of the configured endpoint", store.Endpoints)
	}
	c, err := client.New(store)
	if err != nil {
		return err
	}
	defer c.Close()
	return bootstrap(ctx, c)
}

func bootstrap(ctx context.Context, c client.Client) error {
	const path = "/bootstrap/5f1d"
	if _, err := c.Get(ctx, path); !errors.Is(err, client.ErrNotFound) {
		return fmt.Errorf("get of a missing key: got %v; want ErrNotFound", err)
	}
	if err := c.Create(ctx, path, []byte("first")); err != nil {
		return err
	}
	if err := c.Create(ctx, path, []byte("second")); err == nil {
		return errors.New("a key was created twice")
	}
	found, err := c.List(ctx, "/bootstrap", 0)
	if err != nil {
		return err
	}
	if len(found) != 1 || !bytes.Equal(found[0].Data, []byte("first")) {
		return fmt.Errorf("list returned %d keys; want only the created key", len(found))
	}
	if err := c.Update(ctx, path, found[0].Modified, []byte("renewed")); err != nil {
		return err
	}
	if err := c.Update(ctx, path, found[0].Modified, []byte("stale")); err == nil {
		return errors.New("an update with a stale revision succeeded")
	}
	renewed, err := c.Get(ctx, path)
	if err != nil {
		return err
	}
	if !bytes.Equal(renewed.Data, []byte("renewed")) {
		return fmt.Errorf("unexpected value %q after the update", renewed.Data)
	}
	if _, err := c.Compact(ctx, found[0].Modified); err != nil {
		return err
	}
	return c.Delete(ctx, path, renewed.Modified)
}
