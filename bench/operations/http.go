package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

var web = &http.Client{Timeout: callTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: 16}}

type object = map[string]any

func drain(response *http.Response, err error) int {
	check(err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		panic(fmt.Sprintf("%s: %s: %.300s", response.Request.URL, response.Status, must(io.ReadAll(response.Body))))
	}
	must(io.Copy(io.Discard, response.Body))
	return response.StatusCode
}

func page(path string) func(*server) int {
	return func(s *server) int { return drain(web.Get(s.url() + path)) }
}

func post(path string, request object) func(*server) int {
	body := must(json.Marshal(request))
	return func(s *server) int { return drain(web.Post(s.url()+path, "application/json", bytes.NewReader(body))) }
}

// The size is the number of keys, or the length of a value.
func gateway() {
	p := startPair(nil)
	for _, path := range []string{"/metrics", "/health", "/readyz"} {
		p.read(path, 1, page(path))
	}
	p.read("Status", 1, func(s *server) int { return len(must(s.Status(ctx, &pb.StatusRequest{})).Errors) })
	p.read("MemberList", 1, func(s *server) int { return len(must(s.MemberList(ctx, &pb.MemberListRequest{})).Members) })
	p.write("JSON: 200 puts", 1, 0, often(post("/v3/kv/put", object{"key": []byte("/k"), "value": text(1, 256)})))
	p.read("JSON: 200 gets", 1, often(post("/v3/kv/range", object{"key": []byte("/k")})))
	for _, n := range sizes(1_000) {
		prefix := fmt.Sprintf("/j%d/", n)
		from := [2]int64{p[etcd].revision() + 1, p[cairn].revision() + 1}
		p.fill(prefix, n, 256)
		p.read("JSON: range", n, post("/v3/kv/range", object{"key": []byte(prefix), "range_end": prefixEnd(prefix)}))
		p.read("JSON: watch catch-up", n, func(s *server) (events int) {
			body := must(json.Marshal(object{"create_request": object{"key": []byte(prefix), "range_end": prefixEnd(prefix), "start_revision": from[s.kind]}}))
			response := must(web.Post(s.url()+"/v3/watch", "application/json", bytes.NewReader(body)))
			defer response.Body.Close()
			for lines := bufio.NewReader(response.Body); events < n; {
				events += bytes.Count(must(lines.ReadBytes('\n')), []byte(`"kv"`))
			}
			return events
		})
		p.write("JSON: txn of puts", n/100, 300, post("/v3/kv/txn", object{"success": list(n/100, func(i int) object {
			return object{"request_put": object{"key": key("/txn/", i), "value": text(i, 100)}}
		})}))
		p.write("JSON: put of a large value", n*100, 200_000/n, post("/v3/kv/put", object{"key": []byte("/large"), "value": noise(1, n*100)}))
		p.each(func(s *server) { s.put([]byte("/large"), noise(1, n*100)); s.compact() })
		p.read("JSON: get of a large value", n*100, post("/v3/kv/range", object{"key": []byte("/large")}))
	}
}

// startProxies starts both proxies before one etcd.
func startProxies(flags ...string) (p pair, member *server) {
	member = newServer(etcd)
	member.startMember(flags...)
	member.await()
	for kind := range p {
		s := newServer(kind)
		s.start("grpc-proxy", "start", "--endpoints="+member.address, "--listen-addr="+s.address,
			"--advertise-client-url="+s.address, "--data-dir="+s.dir)
		s.await()
		p[kind] = s
	}
	return p, member
}

// The figures are those of the proxy alone.
func proxy() {
	p, member := startProxies()
	p.write("proxy: 200 puts", 1, 0, often(func(s *server) int { return s.put([]byte("/k"), text(1, 256)) }))
	p.read("proxy: 200 gets", 1, often(get(&pb.RangeRequest{Key: []byte("/k")})))
	p.read("proxy: 200 cached gets", 1, often(get(&pb.RangeRequest{Key: []byte("/k"), Serializable: true})))
	for _, n := range sizes(1_000) {
		prefix := fmt.Sprintf("/x%d/", n)
		member.fill(prefix, n, 256, 0)
		p.read("proxy: range", n, get(under(prefix)))
		p.read("proxy: create and cancel distinct watchers", n/10, func(s *server) int {
			w := s.watch(list(n/10, func(i int) *pb.WatchCreateRequest { return &pb.WatchCreateRequest{Key: key("/w/", i)} })...)
			defer w.close()
			return w.responses(n/10) + w.cancel(0, n/10)
		})
		// The watchers stay open: etcd's proxy can lose the events of those that follow others on the same key.
		var open [2]watchStream
		fan := key("/fan", n)
		p.each(func(s *server) {
			open[s.kind] = s.watch(list(n/10, func(int) *pb.WatchCreateRequest { return &pb.WatchCreateRequest{Key: key(string(fan), s.kind)} })...)
			open[s.kind].responses(n / 10)
			s.settle()
		})
		p.read("proxy: 20 events to watchers of one key", n/10, func(s *server) int {
			for range 20 {
				member.put(key(string(fan), s.kind), text(1, 256))
			}
			return open[s.kind].events(20 * (n / 10))
		})
		p.each(func(s *server) { open[s.kind].close() })
	}
}
