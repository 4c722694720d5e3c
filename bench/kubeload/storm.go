package main

import (
	"context"
	"crypto/tls"
	"errors"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// storm connects all clients at once, as after the restart of a member. Each is timed from the common start until it
// has read a key. The connections stay open until the process ends.
func storm(ctx context.Context, o options) (figures, error) {
	ctx, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	config, err := loadedOnce(o.tls)
	if err != nil {
		return figures{}, err
	}
	var served samples
	var group sync.WaitGroup
	failures := make([]error, o.connections)
	begin := time.Now()
	for number := range o.connections {
		group.Go(func() {
			endpoints := []string{o.endpoints[number%len(o.endpoints)]}
			client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: config, Logger: zap.NewNop()})
			if err == nil {
				_, err = client.Get(ctx, leasePrefix)
			}
			failures[number] = err
			served.add(time.Since(begin))
		})
	}
	group.Wait()
	return figures{P50: served.millis(0.5), Max: served.millis(1)}, errors.Join(failures...)
}

// loadedOnce reads the files once. etcd's client would parse the key for each handshake, on the server's cores.
func loadedOnce(files transport.TLSInfo) (*tls.Config, error) {
	config, err := files.ClientConfig()
	if err != nil {
		return nil, err
	}
	pair, err := tls.LoadX509KeyPair(files.CertFile, files.KeyFile)
	config.Certificates, config.GetClientCertificate = []tls.Certificate{pair}, nil
	return config, err
}
