package main

import (
	"context"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.uber.org/zap"
)

// The size is the number of watchers.
func watches() {
	p := startPair(nil)
	for _, n := range sizes(2_000) {
		distinct := list(n, func(i int) *pb.WatchCreateRequest {
			return &pb.WatchCreateRequest{Key: key("/w/", i), RangeEnd: key("/w/", i+1)}
		})
		same := list(n, func(int) *pb.WatchCreateRequest { return distinct[0] })
		for i, requests := range [][]*pb.WatchCreateRequest{distinct, same} {
			p.read("create and cancel watchers of "+[]string{"distinct ranges", "one range"}[i], n, func(s *server) int {
				w := s.watch(requests...)
				defer w.close()
				return w.responses(n) + w.cancel(0, n)
			})
		}
		var open [2]watchStream
		hold := func() {
			p.each(func(s *server) {
				if open[s.kind].close != nil {
					open[s.kind].close()
				}
				open[s.kind] = s.watch(distinct...)
				open[s.kind].responses(n)
				s.settle()
			})
		}
		hold()
		p.write("1,000 events among distinct ranges", n, 20, func(s *server) int {
			return open[s.kind].events(s.fill("/w/", 1000, 100, 0))
		})
		p.read("progress request on a stream of watchers", n, func(s *server) int {
			check(open[s.kind].Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}))
			return open[s.kind].responses(1)
		})
		hold()
		p.read("200 short watch streams beside watchers", n, often(func(s *server) int {
			w := s.watch(distinct[1])
			defer w.close()
			return w.responses(1)
		}))
		p.read("/metrics beside watchers", n, page("/metrics"))
		p.each(func(s *server) { open[s.kind].close() })
	}
}

// The size is the number of leases, or of the keys of one.
func leases() {
	p := startPair(nil)
	granted := 0
	for _, n := range sizes(2_000) {
		p.each(func(s *server) { parallel(n-granted, 64, func(int) { s.grant() }) })
		granted = n
		p.read("lease list", n, func(s *server) int { return len(must(s.LeaseLeases(ctx, &pb.LeaseLeasesRequest{})).Leases) })
		p.write("200 times grant, put, revoke beside leases", n, 0, often(func(s *server) int {
			id := s.grant()
			must(s.Put(ctx, &pb.PutRequest{Key: key("/churn/", int(id)), Lease: id}))
			must(s.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: id}))
			return 1
		}))
		var ids [2]int64
		attach := func(s *server) {
			ids[s.kind] = s.grant()
			s.fill("/leased/", n, 100, ids[s.kind])
		}
		p.each(attach)
		p.read("TimeToLive with keys", n, func(s *server) int {
			return len(must(s.LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: ids[s.kind], Keys: true})).Keys)
		})
		p.read("200 TimeToLive without keys", n, often(func(s *server) int {
			return len(must(s.LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: ids[s.kind]})).Keys)
		}))
		p.read("200 KeepAliveOnce", n, often(func(s *server) int {
			c, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			stream := must(s.LeaseKeepAlive(c))
			check(stream.Send(&pb.LeaseKeepAliveRequest{ID: ids[s.kind]}))
			return int(must(stream.Recv()).TTL)
		}))
		p.time(op{name: "revoke of a lease with keys", size: n, writes: true, calls: 2, prepare: attach, call: func(s *server) int {
			must(s.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: ids[s.kind]}))
			return 0
		}})
	}
}

// The size is the number of contenders. Each gets its turn once.
func locks() {
	p := startPair(nil)
	for _, n := range sizes(20) {
		var sessions [2][]*concurrency.Session
		p.each(func(s *server) {
			client := must(clientv3.New(clientv3.Config{Endpoints: []string{s.url()}, Logger: zap.NewNop()}))
			sessions[s.kind] = list(n, func(int) *concurrency.Session { return must(concurrency.NewSession(client, concurrency.WithTTL(3600))) })
		})
		contend := func(name string, turn func(context.Context, *server, *concurrency.Session)) {
			p.write(name, n, 0, func(s *server) int {
				c, cancel := context.WithTimeout(ctx, callTimeout)
				defer cancel()
				return parallel(n, n, func(i int) { turn(c, s, sessions[s.kind][i]) })
			})
		}
		contend("contended lock of clientv3", func(c context.Context, _ *server, session *concurrency.Session) {
			mutex := concurrency.NewMutex(session, fmt.Sprint("/mutex", n))
			check(mutex.Lock(c))
			check(mutex.Unlock(c))
		})
		contend("contended Lock service", func(c context.Context, s *server, session *concurrency.Session) {
			lockOnce(c, s.conn, key("/lock", n), int64(session.Lease()))
		})
		contend("contended Election service", func(c context.Context, s *server, session *concurrency.Session) {
			leadOnce(c, s.conn, key("/vote", n), int64(session.Lease()), func(*v3electionpb.LeaderKey) {})
		})
		p.each(func(s *server) { sessions[s.kind][0].Client().Close() })
	}
}
