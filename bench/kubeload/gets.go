package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// sendGets reads as Kubernetes 1.38 serves a GET from its watch cache: it asks for the revision of the store, and then
// waits until the watch has reached that. Both are timed from when the request was sent.
func (l *load) sendGets(ctx context.Context) {
	var group sync.WaitGroup
	defer group.Wait()
	for number := 0; sleep(l.running, time.Until(l.begin.Add(time.Duration(number)*time.Second/time.Duration(l.gets)))); number++ {
		server := l.servers[number%len(l.servers)]
		group.Go(func() {
			if err := l.get(ctx, server); err != nil {
				l.fail(fmt.Errorf("get by API server %d: %w", server.number, err))
			}
		})
	}
}

func (l *load) get(ctx context.Context, server *apiServer) error {
	sent := time.Now()
	return l.call(ctx, updateTimeout, func(ctx context.Context) error {
		answer, err := server.client.Get(ctx, podPrefix, clientv3.WithLimit(1))
		if err != nil {
			return err
		}
		l.reads.add(time.Since(sent))
		if l.options.progress {
			server.waiting.addSent(sent, answer.Header.Revision)
			server.waiting.answer(server.watched.Load(), &l.cachedReads)
		}
		return nil
	})
}

// reach records that the watch of the pods has reached a revision, and ends the gets that have waited for it.
func (l *load) reach(server *apiServer, revision int64) {
	server.watched.Store(revision)
	server.waiting.answer(revision, &l.cachedReads)
}
