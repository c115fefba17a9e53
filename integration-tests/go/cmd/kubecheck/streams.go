package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The objects are large, so that listing them takes long enough to be interrupted by the restart.
const (
	largeObjects = 40
	largeBytes   = 700_000
	listers      = 3
)

// startLists repeatedly lists large Secrets. kube-apiserver doesn't cache them
// (--watch-cache-sizes), so it reads each list from its store, as a single stream in Kubernetes
// 1.37 and later. A restart of the store may cause a list to fail, but must never truncate it. The
// returned function stops the lists, and returns an error for the first truncated one.
func (k *kube) startLists(ctx context.Context) (stop func() error, err error) {
	secrets := k.CoreV1().Secrets(k.namespace)
	for i := range largeObjects {
		large := &core.Secret{ObjectMeta: meta.ObjectMeta{Name: fmt.Sprintf("large-%02d", i)}, Data: map[string][]byte{"value": make([]byte, largeBytes)}}
		if _, err := secrets.Create(ctx, large, meta.CreateOptions{}); err != nil {
			return nil, err
		}
	}
	var stopped atomic.Bool
	var failed atomic.Int64
	short := make(chan error, listers)
	var running sync.WaitGroup
	for range listers {
		running.Go(func() {
			for !stopped.Load() && ctx.Err() == nil {
				list, err := secrets.List(ctx, meta.ListOptions{})
				if err != nil {
					failed.Add(1)
				} else if len(list.Items) != largeObjects {
					short <- fmt.Errorf("a list during the restart has %d objects, not %d", len(list.Items), largeObjects)
					return
				}
			}
		})
	}
	return func() error {
		stopped.Store(true)
		running.Wait()
		fmt.Println("lists that failed during the restart:", failed.Load())
		close(short)
		return <-short
	}, nil
}
