package main

import (
	"context"
	"fmt"
	"math/rand"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	callers       = 200
	updateTimeout = 10 * time.Second
)

// sendUpdates is one caller. It takes the next update that is due, and waits for its answer.
func (l *load) sendUpdates(ctx context.Context, caller int) {
	r := rand.New(rand.NewSource(l.begin.UnixNano() + int64(caller)))
	server := l.servers[caller%len(l.servers)]
	for {
		due := time.Now()
		if l.rate > 0 {
			due = l.begin.Add(time.Duration(l.tickets.Add(1)) * time.Second / time.Duration(l.rate))
			sleep(l.running, time.Until(due))
		}
		if l.running.Err() != nil || due.After(l.end) {
			return
		}
		var err error
		switch kind := r.Intn(l.mix.events + l.mix.pods + l.mix.leases); {
		case kind < l.mix.events:
			err = l.createEvent(ctx, server, r)
		case kind < l.mix.events+l.mix.pods:
			err = l.update(ctx, server, r, l.objects.nodes+r.Intn(l.objects.pods))
		default:
			err = l.update(ctx, server, r, r.Intn(l.objects.nodes))
		}
		if err != nil {
			l.fail(fmt.Errorf("update by API server %d: %w", server.number, err))
			return
		}
		l.updates.add(time.Since(due))
	}
}

func (l *load) createEvent(ctx context.Context, server *apiServer, r *rand.Rand) error {
	key := eventKey(r)
	put := clientv3.OpPut(key, l.objects.value(r, eventBytes), clientv3.WithLease(l.eventLease))
	return l.call(ctx, updateTimeout, func(ctx context.Context) error {
		_, err := server.client.Txn(ctx).If(unchanged(key, 0)).Then(put).Commit()
		return err
	})
}

// update replaces an object if it has the known revision. A conflict is an answer too: it returns the new revision.
func (l *load) update(ctx context.Context, server *apiServer, r *rand.Rand, number int) error {
	key, size := l.objects.key(number)
	known := &l.cluster.revisions[number]
	guard, put := unchanged(key, known.Load()), clientv3.OpPut(key, l.objects.value(r, size))
	return l.call(ctx, updateTimeout, func(ctx context.Context) error {
		answer, err := server.client.Txn(ctx).If(guard).Then(put).Else(clientv3.OpGet(key)).Commit()
		if err != nil {
			return err
		}
		if answer.Succeeded {
			known.Store(answer.Header.Revision)
			server.written.Store(answer.Header.Revision)
			l.deliveries.expect(answer.Header.Revision)
		} else if current := answer.Responses[0].GetResponseRange().Kvs; len(current) == 1 {
			known.Store(current[0].ModRevision)
		} else {
			l.fail(fmt.Errorf("%s has disappeared", key))
		}
		return nil
	})
}

func unchanged(key string, revision int64) clientv3.Cmp {
	return clientv3.Compare(clientv3.ModRevision(key), "=", revision)
}
