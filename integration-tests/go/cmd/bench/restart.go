package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var restart = flag.Bool("restart", false, "measure the restart time of a store with 1,000,000 keys")

// measureRestarts populates each store once, and then restarts the servers in rotation.
func measureRestarts(size sizes) error {
	selected, err := choose(systems(), "etcd", "rowan-sqlite", "rowan-postgres")
	if err != nil {
		return err
	}
	var stores []*instance
	for _, s := range selected {
		fmt.Fprintf(os.Stderr, "bench: loading keys into %s\n", s.name)
		i, _, err := open(s)
		if err != nil {
			return err
		}
		defer i.close()
		if err := i.fillRandomKeys(size.million); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		i.stopServer()
		stores = append(stores, i)
	}
	r := results{}
	for range *rounds {
		for _, i := range stores {
			ready, err := i.startServer()
			if err != nil {
				return fmt.Errorf("%s: %w", i.system.name, err)
			}
			r.add("restart", i.system.name, sample{value: millis(ready)})
			i.stopServer()
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nThe store has %d keys with random names and 512 B values, all in the page cache. "+
		"Results are medians of %d restarts. "+
		"Ratios to etcd are in parentheses.\n\n", machine(), size.million, *rounds)
	writeRows(&b, selected, r, "etcd")
	return report(b.String())
}

// fillRandomKeys writes keys in random order, as a real cluster does.
func (i *instance) fillRandomKeys(keys int) error {
	const writers, perTxn = 5, 100
	client, err := i.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	value := make([]byte, 512)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value)
	failures := make([]error, writers)
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			for left := keys / writers; left > 0 && failures[w] == nil; left -= perTxn {
				puts := make([]clientv3.Op, perTxn)
				for n := range puts {
					puts[n] = clientv3.OpPut(fmt.Sprintf("/registry/configmaps/ns-%03d/%016x", rand.IntN(500), rand.Uint64()), string(value))
				}
				_, failures[w] = client.Txn(context.Background()).Then(puts...).Commit()
			}
		})
	}
	all.Wait()
	return errors.Join(failures...)
}
