package main

import (
	"context"
	"errors"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// startWatch watches one kind of objects for an API server until ctx ends.
func (l *load) startWatch(ctx context.Context, server *apiServer, prefix string, from int64) {
	open := func() clientv3.WatchChan {
		options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithProgressNotify()}
		if l.prevKV {
			options = append(options, clientv3.WithPrevKV())
		}
		return server.client.Watch(clientv3.WithRequireLeader(ctx), prefix, options...)
	}
	watch := open()
	go func() {
		for {
			err := l.receive(watch, server, prefix, &from)
			if !l.restarts || !interrupted(err) || !sleep(ctx, retryPause) {
				// This has no effect if the load has ended.
				l.fail(fmt.Errorf("watch of %s by API server %d: %w", prefix, server.number, err))
				return
			}
			watch = open()
		}
	}()
}

// receive returns why the watch has ended. It keeps next at the revision after the last event.
func (l *load) receive(watch clientv3.WatchChan, server *apiServer, prefix string, next *int64) error {
	for response := range watch {
		if err := response.Err(); err != nil {
			return err
		}
		// Both watches of an API server share a stream, and so get the same notifications.
		if response.IsProgressNotify() && prefix == podPrefix {
			server.pending.answer(response.Header.Revision, &l.progress)
			l.reach(server, response.Header.Revision)
		}
		for _, event := range response.Events {
			l.events.add(age(event.Kv.Value))
			l.deliveries.deliver(server.number, event.Kv.ModRevision)
			*next = event.Kv.ModRevision + 1
			if prefix == podPrefix {
				l.reach(server, event.Kv.ModRevision)
			}
		}
	}
	return errors.New("closed")
}
