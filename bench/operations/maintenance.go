package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func hashKV(s *server) int {
	must(s.HashKV(ctx, &pb.HashKVRequest{}))
	return 0
}

func hash(s *server) int {
	must(s.Hash(ctx, &pb.HashRequest{}))
	return 0
}

func (s *server) snapshot(to *os.File) int {
	c, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for stream := must(s.Snapshot(c, &pb.SnapshotRequest{})); ; {
		part, err := stream.Recv()
		if err == io.EOF {
			return 0
		}
		check(err)
		if to != nil {
			must(to.Write(part.Blob))
		}
	}
}

// The size is the number of revisions that are removed, one of each key.
func compaction() {
	p := startPair(nil)
	for _, n := range sizes(5_000) {
		p.fill("/c/", n, 256)
		p.time(op{name: "compaction", size: n, writes: true, calls: 4,
			prepare: func(s *server) { s.fill("/c/", n, 256, 0) }, call: (*server).compact})
		p.time(op{name: "compaction of 100 revisions among keys", size: n, writes: true, calls: 3,
			prepare: func(s *server) { s.fill("/c/", 100, 256, 0) }, call: (*server).compact})
	}
}

// The size is the number of keys, with 1 KB of JSON.
func stores() {
	for _, n := range sizes(10_000) {
		p := startPair(nil)
		p.fill("/s/", n, 1000)
		p.read("HashKV", n, hashKV)
		p.read("Hash", n, hash)
		p.read("snapshot save", n, func(s *server) int { return s.snapshot(nil) })
		p.time(op{name: "defragmentation", size: n, writes: true, calls: 4, call: func(s *server) int {
			must(s.Defragment(ctx, &pb.DefragmentRequest{}))
			return 0
		}})
		timeProcess("new learner catches up (both members)", n, func(kind int) (cost, float64) { return join(p[kind], n) })
		file := must(os.Create(filepath.Join(work, "snapshot.db")))
		p[etcd].snapshot(file)
		check(file.Close())
		p.each(func(s *server) { s.end(syscall.SIGTERM) })

		timeProcess("etcdutl snapshot status", n, func(kind int) (cost, float64) {
			return tool(kind, "etcdutl", "snapshot", "status", file.Name())
		})
		timeProcess("etcdutl snapshot restore", n, func(kind int) (cost, float64) {
			defer os.RemoveAll(filepath.Join(work, "restored"))
			return tool(kind, "etcdutl", "snapshot", "restore", file.Name(), "--data-dir=restored")
		})
		timeProcess("etcdutl hashkv", n, func(kind int) (cost, float64) {
			return tool(kind, "etcdutl", "hashkv", filepath.Join(p[etcd].dir, "member/snap/db"))
		})
		timeProcess("etcdutl defrag", n, func(kind int) (cost, float64) {
			return tool(kind, "etcdutl", "defrag", "--data-dir="+p[kind].dir)
		})
		timeProcess("first start on etcd's directory", n, func(kind int) (cost, float64) {
			s := newServer(kind)
			s.peer = p[etcd].peer
			check(os.CopyFS(s.dir, os.DirFS(p[etcd].dir)))
			return s.timeStart(n, func() { s.startMember() })
		})
		p.each(func(s *server) { os.RemoveAll(s.dir) })
	}
	timeProcess("etcdutl version", 1, func(kind int) (cost, float64) { return tool(kind, "etcdutl", "version") })
	timeProcess("etcd --version", 1, func(kind int) (cost, float64) { return tool(kind, "etcd", "--version") })
}

// timeStart measures a member from its start until it has all n keys, and removes it.
func (s *server) timeStart(n int, start func()) (cost, float64) {
	defer os.RemoveAll(s.dir)
	begin := time.Now()
	start()
	defer s.kill()
	peak := watchMemory(s.process.Pid)
	s.connect()
	until(func() bool {
		response, err := s.Range(ctx, &pb.RangeRequest{Key: key("/s/", n-1), Serializable: true})
		return err == nil && response.Count == 1
	})
	used := s.used()
	used.Wall = time.Since(begin).Seconds()
	return used, peak()
}

func join(leader *server, n int) (cost, float64) {
	s, before := newServer(leader.kind), leader.used()
	id := must(leader.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{s.peer}, IsLearner: true})).Member.ID
	used, peak := s.timeStart(n, func() {
		s.startMember("--name=new", "--initial-cluster=m="+leader.peer+",new="+s.peer, "--initial-cluster-state=existing")
	})
	sender := leader.used().minus(before)
	sender.Wall = 0
	must(leader.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: id}))
	return used.plus(sender), peak
}
