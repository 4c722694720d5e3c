package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const pageSize = 500

// listAndCompact lets the API servers list all pods, in turn. Every second list is followed by a compaction
// to the revision of the list before. No list starts in the last second of the load.
func (l *load) listAndCompact(ctx context.Context) {
	var previous int64
	for round := 0; time.Until(l.end) > l.listPause+time.Second && sleep(l.running, l.listPause); round++ {
		client := l.servers[round%len(l.servers)].client
		revision, err := l.list(ctx, client)
		if err != nil {
			l.fail(fmt.Errorf("list: %w", err))
			return
		}
		if l.compact && round%2 == 1 {
			err := l.call(ctx, bulkTimeout, func(ctx context.Context) error {
				_, err := client.Compact(ctx, previous)
				return err
			})
			// An interrupted attempt may have had its effect.
			if err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
				l.fail(fmt.Errorf("compaction: %w", err))
				return
			}
		}
		previous = revision
	}
}

// listWithoutPause lets the API servers list all pods, in turn. The last list is completed after the end of
// the load, so that all work of the members belongs to a list that is counted.
func (l *load) listWithoutPause(ctx context.Context) {
	for round := 0; l.running.Err() == nil; round++ {
		if _, err := l.list(ctx, l.servers[round%len(l.servers)].client); err != nil {
			l.fail(fmt.Errorf("list: %w", err))
		}
	}
}

// list records the duration of a list of all pods, and returns its revision.
func (l *load) list(ctx context.Context, client *clientv3.Client) (int64, error) {
	began, read := time.Now(), l.listByPages
	if l.streams {
		read = l.listByStream
	}
	listed, revision, err := read(ctx, client)
	if err != nil {
		return 0, err
	}
	if listed < l.objects.pods {
		return 0, fmt.Errorf("%d pods instead of %d", listed, l.objects.pods)
	}
	l.lists.add(time.Since(began))
	return revision, nil
}

func (l *load) listByStream(ctx context.Context, client *clientv3.Client) (listed int, revision int64, err error) {
	err = l.call(ctx, bulkTimeout, func(ctx context.Context) error {
		chunks, err := client.GetStream(ctx, podPrefix, clientv3.WithPrefix())
		if err != nil {
			return err
		}
		listed = 0
		for chunk := range chunks {
			if err := chunk.Err(); err != nil {
				return err
			}
			listed, revision = listed+len(chunk.Kvs), chunk.GetHeader().GetRevision()
		}
		return nil
	})
	return listed, revision, err
}

func (l *load) listByPages(ctx context.Context, client *clientv3.Client) (listed int, revision int64, err error) {
	from, end := podPrefix, clientv3.WithRange(clientv3.GetPrefixRangeEnd(podPrefix))
	for {
		var page *clientv3.GetResponse
		err := l.call(ctx, bulkTimeout, func(ctx context.Context) (err error) {
			page, err = client.Get(ctx, from, end, clientv3.WithLimit(pageSize), clientv3.WithRev(revision))
			return err
		})
		if err != nil {
			return 0, 0, err
		}
		if revision == 0 {
			revision = page.Header.Revision
		}
		listed += len(page.Kvs)
		if !page.More {
			return listed, revision, nil
		}
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
}

// listWhole is a caller with a client of its own that lists all pods without pages, again and again.
func (l *load) listWhole(lister int) {
	client, err := newClient(l.options, lister)
	if err != nil {
		l.fail(err)
		return
	}
	defer client.Close()
	for {
		err := l.call(l.running, bulkTimeout, func(ctx context.Context) error {
			_, err := client.Get(ctx, podPrefix, clientv3.WithPrefix())
			return err
		})
		// The end of the load cancels the last list.
		if l.running.Err() != nil || !time.Now().Before(l.end) {
			return
		}
		if err != nil {
			l.fail(fmt.Errorf("list without pages: %w", err))
			return
		}
		l.wholeLists.Add(1)
	}
}
