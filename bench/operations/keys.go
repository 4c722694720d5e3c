package main

import (
	"context"
	"fmt"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func sorted(prefix string, target pb.RangeRequest_SortTarget, order pb.RangeRequest_SortOrder, limit int64) func(*server) int {
	request := under(prefix)
	request.SortTarget, request.SortOrder, request.Limit = target, order, limit
	return get(request)
}

func changed(prefix string, change func(*pb.RangeRequest)) func(*server) int {
	request := under(prefix)
	change(request)
	return get(request)
}

func modBelow(key, end []byte) *pb.Compare {
	return &pb.Compare{Key: key, RangeEnd: end, Target: pb.Compare_MOD, Result: pb.Compare_LESS,
		TargetUnion: &pb.Compare_ModRevision{ModRevision: 1 << 40}}
}

// The size is the number of keys, of 256 bytes.
func ranges() {
	p := startPair(nil)
	for _, n := range sizes(5_000) {
		// All revisions have as many keys, in whichever order they are written.
		n -= n % 100
		prefix := fmt.Sprintf("/r%d/", n)
		// The servers get different numbers of writes, so each has its own revisions.
		var first [2]int64
		p.each(func(s *server) { first[s.kind] = s.revision() })
		p.fill(prefix, n, 256)
		after := func(revisions int, change func(*pb.RangeRequest, int64)) func(*server) int {
			return func(s *server) int {
				return changed(prefix, func(r *pb.RangeRequest) { change(r, first[s.kind]+int64(revisions)) })(s)
			}
		}
		p.read("sort by mod, limit 10", n, sorted(prefix, pb.RangeRequest_MOD, pb.RangeRequest_DESCEND, 10))
		p.read("sort by create, limit 1", n, sorted(prefix, pb.RangeRequest_CREATE, pb.RangeRequest_ASCEND, 1))
		p.read("last key (descending, limit 1)", n, sorted(prefix, pb.RangeRequest_KEY, pb.RangeRequest_DESCEND, 1))
		p.read("sort by value, limit 10", n, sorted(prefix, pb.RangeRequest_VALUE, pb.RangeRequest_ASCEND, 10))
		p.read("sort by mod, all", n, sorted(prefix, pb.RangeRequest_MOD, pb.RangeRequest_DESCEND, 0))
		p.read("sort by value, all", n, sorted(prefix, pb.RangeRequest_VALUE, pb.RangeRequest_ASCEND, 0))
		p.write("txn of a put and a sort by value", n, 0, commit(&pb.TxnRequest{Success: []*pb.RequestOp{
			putOp(&pb.PutRequest{Key: []byte("/sorted")}),
			rangeOp(&pb.RangeRequest{Key: []byte(prefix), RangeEnd: prefixEnd(prefix), SortTarget: pb.RangeRequest_VALUE}),
		}}))
		p.read("count only", n, changed(prefix, func(r *pb.RangeRequest) { r.CountOnly = true }))
		p.read("count only, old revision", n, after(n/200, func(r *pb.RangeRequest, at int64) { r.CountOnly, r.Revision = true, at }))
		p.read("keys only", n, changed(prefix, func(r *pb.RangeRequest) { r.KeysOnly = true }))
		p.read("min_mod_revision", n, after(n/100, func(r *pb.RangeRequest, at int64) { r.MinModRevision = at }))
		p.read("max_create_revision", n, after(1, func(r *pb.RangeRequest, at int64) { r.MaxCreateRevision = at }))
		p.write("put, then count only", n, 0, func(s *server) int {
			return s.put(key(prefix, n/2), text(n/2, 256)) + changed(prefix, func(r *pb.RangeRequest) { r.CountOnly = true })(s)
		})
		p.read("txn: compare of a range", n, commit(&pb.TxnRequest{Compare: []*pb.Compare{modBelow([]byte(prefix), prefixEnd(prefix))}}))
		p.each(func(s *server) { s.clear(prefix, false) })
		p.fill(prefix+"z", 1, 256)
		p.read("first key behind deleted keys", n, changed(prefix, func(r *pb.RangeRequest) { r.Limit = 1 }))
	}
}

// The size is the number of keys, with 4 KB of JSON, which Cairn compresses.
func documents() {
	p := startPair(nil)
	for _, n := range sizes(2_000) {
		prefix := fmt.Sprintf("/d%d/", n)
		from := p[etcd].revision() + 1
		p.fill(prefix, n, 4000)
		p.read("4 KB: list", n, get(under(prefix)))
		p.read("4 KB: RangeStream", n, func(s *server) (keys int) {
			c, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			for stream := must(s.RangeStream(c, under(prefix))); keys < n; {
				keys += len(must(stream.Recv()).RangeResponse.Kvs)
			}
			return keys
		})
		p.read("4 KB: sort by value, limit 10", n, sorted(prefix, pb.RangeRequest_VALUE, pb.RangeRequest_ASCEND, 10))
		p.read("4 KB: sort by value, all", n, sorted(prefix, pb.RangeRequest_VALUE, pb.RangeRequest_ASCEND, 0))
		p.read("4 KB: txn, compare of a range's values", n, commit(&pb.TxnRequest{Compare: []*pb.Compare{{
			Key: []byte(prefix), RangeEnd: prefixEnd(prefix), Target: pb.Compare_VALUE, Result: pb.Compare_NOT_EQUAL,
			TargetUnion: &pb.Compare_Value{Value: []byte("x")}}}}))
		p.read("4 KB: watch catch-up", n, catchUp(n, &pb.WatchCreateRequest{Key: []byte(prefix), RangeEnd: prefixEnd(prefix), StartRevision: from}))
		p.read("4 KB: watch catch-up of one key", n, catchUp(1, &pb.WatchCreateRequest{Key: key(prefix, n-1), StartRevision: from}))
		p.read("4 KB: HashKV", n, hashKV)
		p.read("4 KB: Hash", n, hash)
		p.read("4 KB: snapshot save", n, func(s *server) int { return s.snapshot(nil) })
	}
}

// The size is the number of operations or of deleted keys.
func txns() {
	p := startPair(nil, "--max-txn-ops=1600")
	p.fill("/t/", 16_000, 100)
	for _, n := range sizes(128) {
		puts := list(n, func(i int) *pb.RequestOp { return putOp(&pb.PutRequest{Key: key("/t/", i), Value: text(i, 100)}) })
		gets := list(n, func(i int) *pb.RequestOp { return rangeOp(&pb.RangeRequest{Key: key("/t/", i*10)}) })
		compares := list(n, func(i int) *pb.Compare { return modBelow(key("/t/", i*10), nil) })
		p.read("txn of gets", n, commit(&pb.TxnRequest{Success: gets}))
		p.read("txn of ranges of 10 keys", n, commit(&pb.TxnRequest{Success: list(n, func(i int) *pb.RequestOp {
			return rangeOp(&pb.RangeRequest{Key: key("/t/", i*10), RangeEnd: key("/t/", i*10+10)})
		})}))
		p.write("txn of compares and one put", n, 0, commit(&pb.TxnRequest{Compare: compares, Success: puts[:1]}))
		p.write("txn of puts", n, 40_000/n, commit(&pb.TxnRequest{Success: puts}))
		p.write("txn of nested txns (compare, put)", n/2, 40_000/n, commit(&pb.TxnRequest{Success: list(n/2, func(i int) *pb.RequestOp {
			return txnOp(&pb.TxnRequest{Compare: compares[i : i+1], Success: puts[i : i+1], Failure: gets[i : i+1]})
		})}))
		p.write("txn of puts and empty range deletes", n, 40_000/n, commit(&pb.TxnRequest{Success: list(n, func(i int) *pb.RequestOp {
			if i%2 == 0 {
				return puts[i]
			}
			return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{
				Key: key("/u/", i), RangeEnd: key("/u/", i+1)}}}
		})}))
	}
	for _, depth := range sizes(4) {
		request := &pb.TxnRequest{}
		for i := range depth {
			request = &pb.TxnRequest{Success: []*pb.RequestOp{putOp(&pb.PutRequest{Key: key("/n/", i)}), txnOp(request)}}
		}
		p.write("txn, nested to a depth", depth, 1000, commit(request))
	}
	for _, n := range sizes(2_000) {
		p.time(op{name: "delete of a prefix with prev_kv", size: n, writes: true, calls: 3,
			prepare: func(s *server) { s.fill("/gone/", n, 256, 0) }, call: func(s *server) int { return s.clear("/gone/", true) }})
	}
}

// The size is the number of versions of each of 10 keys, unless the name says otherwise.
func history() {
	p := startPair(nil)
	for _, n := range sizes(1_000) {
		prefix := fmt.Sprintf("/h%d/", n)
		from := p[etcd].revision() + 1
		p.each(func(s *server) {
			parallel(n, 32, func(int) { s.fill(prefix, 10, 100, 0) })
			s.fill(prefix[:len(prefix)-1]+"quiet/", 100, 100, 0)
			s.settle()
		})
		p.read("200 gets at an old revision", n, often(get(&pb.RangeRequest{Key: key(prefix, 3), Revision: from + 7})))
		p.read("200 ranges of 10 keys at an old revision", n, often(changed(prefix, func(r *pb.RangeRequest) { r.Revision = from + 7 })))
		p.read("watch catch-up", n, catchUp(10*n, &pb.WatchCreateRequest{Key: []byte(prefix), RangeEnd: prefixEnd(prefix), StartRevision: from}))
		p.read("watch catch-up with prev_kv", n, catchUp(10*n, &pb.WatchCreateRequest{Key: []byte(prefix), RangeEnd: prefixEnd(prefix), StartRevision: from, PrevKv: true}))
		p.read("watch catch-up of 100 quiet keys", n, catchUp(100, list(100, func(i int) *pb.WatchCreateRequest {
			return &pb.WatchCreateRequest{Key: key(prefix[:len(prefix)-1]+"quiet/", i), StartRevision: from + int64(i)}
		})...))
	}
	for _, n := range sizes(10) {
		prefix := fmt.Sprintf("/v%d/", n)
		old := p[etcd].revision() + 10
		p.each(func(s *server) {
			for range n {
				s.fill(prefix, 1000, 100, 0)
			}
			s.settle()
		})
		p.read("range of 1,000 keys at an old revision", n, changed(prefix, func(r *pb.RangeRequest) { r.Revision = old }))
		p.read("count of 1,000 keys at an old revision", n, changed(prefix, func(r *pb.RangeRequest) { r.Revision, r.CountOnly = old, true }))
	}
}

// The size is the length of a value.
func largeValues() {
	p := startPair(nil)
	for _, n := range sizes(100_000) {
		for _, kind := range []struct {
			name string
			make func(int, int) []byte
		}{{"random", noise}, {"text", text}} {
			name, value := []byte("/"+kind.name), kind.make(1, n)
			p.each(func(s *server) { s.put(name, value) })
			p.write("put of a large value, "+kind.name, n, 30_000_000/n, func(s *server) int { return s.put(name, value) })
			p.each(func(s *server) { s.compact() })
			p.read("get of a large value, "+kind.name, n, get(&pb.RangeRequest{Key: name}))
		}
	}
}

// The size is the length of the prefix that 1,000 keys share.
func longKeys() {
	p := startPair(nil)
	for _, n := range sizes(600) {
		prefix := fmt.Sprint("/", n, strings.Repeat("/directory", n/10))
		p.write("long keys: 1,000 puts", n, 2400/n+1, func(s *server) int { return s.fill(prefix, 1000, 100, 0) })
		p.fill(prefix, 1000, 100)
		p.read("long keys: 200 gets", n, often(get(&pb.RangeRequest{Key: key(prefix, 500)})))
		p.read("long keys: list", n, get(under(prefix)))
		p.read("long keys: count", n, changed(prefix, func(r *pb.RangeRequest) { r.CountOnly = true }))
		p.time(op{name: "long keys: delete", size: n, writes: true, calls: 2, compacts: true,
			prepare: func(s *server) { s.compact(); s.fill(prefix, 1000, 100, 0) },
			call:    func(s *server) int { return s.clear(prefix, false) }})
	}
}
