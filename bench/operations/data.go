package main

import (
	"context"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func prefixEnd(prefix string) []byte { return []byte(clientv3.GetPrefixRangeEnd(prefix)) }

func under(prefix string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(prefix), RangeEnd: prefixEnd(prefix)}
}

func putOp(request *pb.PutRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: request}}
}

func rangeOp(request *pb.RangeRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: request}}
}

func txnOp(request *pb.TxnRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: request}}
}

func list[T any](n int, item func(int) T) []T {
	items := make([]T, n)
	for i := range items {
		items[i] = item(i)
	}
	return items
}

// parallel runs the steps 0 to n-1 on that many goroutines.
func parallel(n, workers int, step func(int)) int {
	var next atomic.Int64
	var group sync.WaitGroup
	failures := make(chan any, workers)
	for range workers {
		group.Go(func() {
			defer func() {
				if failure := recover(); failure != nil {
					failures <- failure
				}
			}()
			for i := int(next.Add(1)) - 1; i < n && len(failures) == 0; i = int(next.Add(1)) - 1 {
				step(i)
			}
		})
	}
	group.Wait()
	if len(failures) > 0 {
		panic(<-failures)
	}
	return n
}

// fill writes n keys, 100 in a revision.
func (s *server) fill(prefix string, n, length int, lease int64) int {
	parallel((n+99)/100, 4, func(batch int) {
		must(s.Txn(ctx, &pb.TxnRequest{Success: list(min(100, n-batch*100), func(i int) *pb.RequestOp {
			return putOp(&pb.PutRequest{Key: key(prefix, batch*100+i), Value: text(batch*100+i, length), Lease: lease})
		})}))
	})
	return n
}

func (p pair) fill(prefix string, n, length int) {
	p.each(func(s *server) { s.fill(prefix, n, length, 0) })
	p.each((*server).settle)
}

func (s *server) put(key, value []byte) int {
	must(s.Put(ctx, &pb.PutRequest{Key: key, Value: value}))
	return 1
}

func (s *server) clear(prefix string, previous bool) int {
	response := must(s.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte(prefix), RangeEnd: prefixEnd(prefix), PrevKv: previous}))
	return int(response.Deleted) + len(response.PrevKvs)
}

func (s *server) revision() int64 {
	return must(s.Range(ctx, &pb.RangeRequest{Key: []byte("none")})).Header.Revision
}

func (s *server) compact() int {
	s.put([]byte("/compacted"), nil)
	must(s.Compact(ctx, &pb.CompactionRequest{Revision: s.revision(), Physical: true}))
	return 0
}

func (s *server) grant() int64 { return must(s.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 3600})).ID }

func get(request *pb.RangeRequest) func(*server) int {
	return func(s *server) int { return len(must(s.Range(ctx, request)).Kvs) }
}

func commit(request *pb.TxnRequest) func(*server) int {
	return func(s *server) int {
		response := must(s.Txn(ctx, request))
		return len(response.Responses) + int(btof(response.Succeeded))
	}
}

// often makes 200 calls from 16 clients, so that the cost of waking a server does not hide that of the call.
func often(call func(*server) int) func(*server) int {
	return func(s *server) int { return parallel(200, 16, func(int) { call(s) }) }
}

type watchStream struct {
	pb.Watch_WatchClient
	close func()
}

func (s *server) watch(requests ...*pb.WatchCreateRequest) watchStream {
	c, cancel := context.WithTimeout(ctx, callTimeout)
	w := watchStream{must(pb.NewWatchClient(s.conn).Watch(c)), cancel}
	go func() {
		for _, request := range requests {
			w.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}})
		}
	}()
	return w
}

func (w watchStream) responses(n int) int {
	for range n {
		must(w.Recv())
	}
	return n
}

func (w watchStream) events(n int) (seen int) {
	for seen < n {
		response := must(w.Recv())
		if response.Canceled {
			panic("watch cancelled: " + response.String())
		}
		seen += len(response.Events)
	}
	return seen
}

func (w watchStream) cancel(first, n int) int {
	go func() {
		for id := first; id < first+n; id++ {
			w.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: int64(id)}}})
		}
	}()
	return w.responses(n)
}

func catchUp(events int, requests ...*pb.WatchCreateRequest) func(*server) int {
	return func(s *server) int {
		w := s.watch(requests...)
		defer w.close()
		return w.events(events)
	}
}
