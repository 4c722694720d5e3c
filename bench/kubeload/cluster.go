package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// bulkTimeout limits the requests that are not updates.
const bulkTimeout = 5 * time.Minute

// cluster is what the API servers have in common: their clients, and the latest known revision of each object.
type cluster struct {
	objects   objects
	clients   []*clientv3.Client
	revisions []atomic.Int64
}

func connect(o options) (*cluster, error) {
	c := &cluster{objects: o.objects}
	for server := range o.servers {
		client, err := newClient(o, server)
		if err != nil {
			return nil, err
		}
		c.clients = append(c.clients, client)
	}
	return c, nil
}

// newClient spreads the clients over the members by their number.
func newClient(o options, number int) (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: []string{o.endpoints[number%len(o.endpoints)]}, Logger: zap.NewNop()}
	if o.restarts {
		config.Endpoints = o.endpoints
	}
	if !o.tls.Empty() || o.tls.TrustedCAFile != "" {
		var err error
		if config.TLS, err = o.tls.ClientConfig(); err != nil {
			return nil, err
		}
	}
	return clientv3.New(config)
}

// readRevisions reads the revisions that guard the first updates.
func (c *cluster) readRevisions(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	all, err := c.clients[0].Get(ctx, "/registry/", clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		return fmt.Errorf("list of all keys: %w", err)
	}
	byKey := make(map[string]int64, len(all.Kvs))
	for _, kv := range all.Kvs {
		byKey[string(kv.Key)] = kv.ModRevision
	}
	c.revisions = make([]atomic.Int64, c.objects.count())
	for number := range c.revisions {
		key, _ := c.objects.key(number)
		if byKey[key] == 0 {
			return fmt.Errorf("%s does not exist; run --fill with the same --nodes and --pods first", key)
		}
		c.revisions[number].Store(byKey[key])
	}
	return nil
}
