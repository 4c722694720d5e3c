package main

import (
	"context"
	"fmt"
	"math/rand"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const fillers = 32

// fill creates all objects.
func fill(ctx context.Context, c *cluster, o options) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	batch, count := o.fillBatch, c.objects.count()
	var group sync.WaitGroup
	for filler := range fillers {
		group.Go(func() {
			r := rand.New(rand.NewSource(int64(filler)))
			for from := filler * batch; from < count && ctx.Err() == nil; from += fillers * batch {
				var puts []clientv3.Op
				for number := from; number < min(from+batch, count); number++ {
					key, size := c.objects.key(number)
					puts = append(puts, clientv3.OpPut(key, o.objects.value(r, size)))
				}
				if err := putAll(ctx, c.clients[filler%len(c.clients)], puts); err != nil {
					fail(fmt.Errorf("fill: %w", err))
				}
			}
		})
	}
	group.Wait()
	return context.Cause(ctx)
}

func putAll(ctx context.Context, client *clientv3.Client, puts []clientv3.Op) error {
	ctx, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	request := puts[0]
	if len(puts) > 1 {
		request = clientv3.OpTxn(nil, puts, nil)
	}
	_, err := client.Do(ctx, request)
	return err
}
