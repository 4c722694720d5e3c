// Command heavyclient runs one job of HeavyClientsTest with etcd's Go client. The Java class dev.cairn.it.heavy.Job
// specifies the steps.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	exitWrong     = 1
	exitRefused   = 3
	exitLeaseLost = 4
	batch         = 100
)

type job struct {
	Prefix          string `json:"prefix"`
	Leases          int    `json:"leases"`
	TTLSeconds      int64  `json:"ttl_seconds"`
	Watchers        int    `json:"watchers"`
	Rounds          int    `json:"rounds"`
	Burst           int    `json:"burst"`
	BurstValueBytes int    `json:"burst_value_bytes"`
	Lists           int    `json:"lists"`
	ListKeys        int    `json:"list_keys"`
	ListValueBytes  int    `json:"list_value_bytes"`
	Sorted          bool   `json:"sorted"`
}

type client struct {
	job
	etcd  *clientv3.Client
	noise string
}

func main() {
	noise, err := os.ReadFile("noise")
	check(exitWrong, "noise", err)
	c := client{noise: string(noise)}
	check(exitWrong, "job", json.Unmarshal([]byte(os.Args[2]), &c.job))
	config := clientv3.Config{Endpoints: []string{os.Args[1]}}
	if strings.HasPrefix(os.Args[1], "https:") {
		files := transport.TLSInfo{TrustedCAFile: "ca.crt", CertFile: "client.crt", KeyFile: "client.key"}
		config.TLS, err = files.ClientConfig()
		check(exitWrong, "certificates", err)
	}
	c.etcd, err = clientv3.New(config)
	check(exitWrong, "client", err)
	c.run(context.Background())
}

func (c *client) run(ctx context.Context) {
	var calls, watchers sync.WaitGroup
	for first := 0; first < c.Leases; first += batch {
		for i := first; i < min(first+batch, c.Leases); i++ {
			calls.Go(func() { c.grant(ctx, i) })
		}
		calls.Wait()
	}
	large := c.etcd.Watch(ctx, c.Prefix+"large/", clientv3.WithPrefix())
	watchers.Go(func() { readEvents(large, c.Burst*c.Rounds) })
	for i := range c.Watchers {
		small := c.etcd.Watch(ctx, key(c.Prefix+"small/", i))
		watchers.Go(func() { readEvents(small, c.Rounds) })
	}
	awaitOthers()
	for round := range c.Rounds {
		for i := range c.Burst {
			calls.Go(func() { c.writeAndRead(ctx, i, round) })
		}
		for range c.Lists {
			calls.Go(func() { c.readList(ctx) })
		}
		c.writeSmallKeys(ctx)
		calls.Wait()
	}
	watchers.Wait()
	awaitOthers()
	left, err := c.etcd.Get(ctx, c.Prefix+"leased/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	check(exitRefused, "count", err)
	if left.Count != int64(c.Leases) {
		end(exitLeaseLost, "%d of %d leases are left", left.Count, c.Leases)
	}
}

func (c *client) grant(ctx context.Context, index int) {
	lease, err := c.etcd.Grant(ctx, c.TTLSeconds)
	check(exitRefused, "grant", err)
	renewals, err := c.etcd.KeepAlive(ctx, lease.ID)
	check(exitRefused, "renewal", err)
	go c.awaitLoss(ctx, lease.ID, renewals)
	_, err = c.etcd.Put(ctx, key(c.Prefix+"leased/", index), "", clientv3.WithLease(lease.ID))
	check(exitRefused, "put with a lease", err)
}

// awaitLoss tells a lease that the server has ended from one that the library has given up, which it does after five
// seconds without a first response, or a TTL without a later one.
func (c *client) awaitLoss(ctx context.Context, id clientv3.LeaseID, renewals <-chan *clientv3.LeaseKeepAliveResponse) {
	responses, last, longest := 0, time.Now(), time.Duration(0)
	for range renewals {
		responses, last, longest = responses+1, time.Now(), max(longest, time.Since(last))
	}
	seen := fmt.Sprintf("%d responses at most %v apart, then none for %v", responses, longest, time.Since(last))
	left, err := c.etcd.TimeToLive(ctx, id)
	check(exitLeaseLost, "a renewed lease was lost after "+seen, err)
	end(exitLeaseLost, "a renewed lease was lost after %s; the server gives it %d s", seen, left.TTL)
}

func readEvents(watch clientv3.WatchChan, missing int) {
	versions := map[string]int64{}
	for response := range watch {
		check(exitRefused, "watch", response.Err())
		for _, event := range response.Events {
			name := string(event.Kv.Key)
			versions[name]++
			if event.Kv.Version != versions[name] {
				end(exitWrong, "an event of %s was skipped or repeated", name)
			}
		}
		missing -= len(response.Events)
		if missing == 0 {
			return
		}
	}
	end(exitRefused, "a watcher was cancelled")
}

func (c *client) writeSmallKeys(ctx context.Context) {
	for first := 0; first < c.Watchers; first += batch {
		var puts []clientv3.Op
		for i := first; i < min(first+batch, c.Watchers); i++ {
			puts = append(puts, clientv3.OpPut(key(c.Prefix+"small/", i), ""))
		}
		_, err := c.etcd.Txn(ctx).Then(puts...).Commit()
		check(exitRefused, "transaction", err)
	}
}

func (c *client) writeAndRead(ctx context.Context, index, round int) {
	name, value := key(c.Prefix+"large/", index), c.value(index+round, c.BurstValueBytes)
	_, err := c.etcd.Put(ctx, name, value)
	check(exitRefused, "large put", err)
	response, err := c.etcd.Get(ctx, name)
	check(exitRefused, "large get", err)
	if len(response.Kvs) != 1 || string(response.Kvs[0].Value) != value {
		end(exitWrong, "%s does not have the value that was written", name)
	}
}

func (c *client) readList(ctx context.Context) {
	options := []clientv3.OpOption{clientv3.WithRange(key("/list/", c.ListKeys))}
	if c.Sorted {
		options = append(options, clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend))
	}
	response, err := c.etcd.Get(ctx, key("/list/", 0), options...)
	check(exitRefused, "list", err)
	if len(response.Kvs) != c.ListKeys {
		end(exitWrong, "a list has %d of %d keys", len(response.Kvs), c.ListKeys)
	}
	var previous []byte
	for _, each := range response.Kvs {
		index, err := strconv.Atoi(strings.TrimPrefix(string(each.Key), "/list/"))
		if err != nil || string(each.Value) != c.value(index, c.ListValueBytes) {
			end(exitWrong, "a list has a wrong value for %s", each.Key)
		}
		sortKey := each.Key
		if c.Sorted {
			sortKey = each.Value
		}
		if bytes.Compare(previous, sortKey) >= 0 {
			end(exitWrong, "a list is out of order")
		}
		previous = sortKey
	}
}

func key(prefix string, index int) string {
	return fmt.Sprintf("%s%07d", prefix, index)
}

func (c *client) value(index, size int) string {
	start := index * 4099 % (len(c.noise) / 2)
	return c.noise[start : start+size]
}

func awaitOthers() {
	fmt.Println("waiting")
	_, err := os.Stdin.Read(make([]byte, 1))
	check(exitWrong, "standard input", err)
}

func check(status int, what string, err error) {
	if err != nil {
		end(status, "%s: %v", what, err)
	}
}

func end(status int, format string, arguments ...any) {
	fmt.Println(fmt.Sprintf(format, arguments...))
	os.Exit(status)
}
