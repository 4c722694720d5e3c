// Command lifeclient writes, reads, watches, caches and locks with etcd's Go client until it is killed, and prints its
// history. The Java class dev.cairn.it.life.LifeClient specifies the work, and Observation the lines.
//
//	lifeclient STOP-FILE
//
// It reads ETCDCTL_ENDPOINTS, _CACERT, _CERT, _KEY, _USER and _PASSWORD.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
)

const (
	logPrefix  = "/life/log/"
	slotPrefix = "/life/slots/"
	lockName   = "/life/lock"
	slots      = 8

	timeout    = 5 * time.Second
	writePause = 100 * time.Millisecond
	readPause  = 250 * time.Millisecond
	holdTime   = time.Second
	ttlSeconds = 10
)

type client struct {
	*clientv3.Client
}

func main() {
	log.SetFlags(log.Ltime | log.Lmicroseconds)
	c := connect()
	go repeat("read", c.read)
	go repeat("watch", c.watch)
	go repeat("cache", c.cache)
	go repeat("lock", c.lock)
	for number := 0; !exists(os.Args[1]); number++ {
		c.write(number)
		time.Sleep(writePause)
	}
	record("stopped")
	select {}
}

func connect() client {
	files := transport.TLSInfo{
		TrustedCAFile: os.Getenv("ETCDCTL_CACERT"),
		CertFile:      os.Getenv("ETCDCTL_CERT"),
		KeyFile:       os.Getenv("ETCDCTL_KEY"),
	}
	tls, err := files.ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	// By default gRPC waits up to two minutes between attempts to connect, which would count as a pause of the cluster.
	reconnect := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: timeout}
	reconnect.Backoff.MaxDelay = 2 * time.Second
	etcd, err := clientv3.New(clientv3.Config{
		Endpoints:            strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ","),
		TLS:                  tls,
		Username:             os.Getenv("ETCDCTL_USER"),
		Password:             os.Getenv("ETCDCTL_PASSWORD"),
		DialTimeout:          time.Minute,
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: timeout,
		DialOptions:          []grpc.DialOption{grpc.WithConnectParams(reconnect)},
	})
	if err != nil {
		log.Fatal(err)
	}
	return client{etcd}
}

func repeat(name string, work func(context.Context) error) {
	for {
		ctx, cancel := context.WithCancel(context.Background())
		if err := work(ctx); err != nil {
			log.Printf("%s: %v", name, err)
		}
		cancel()
		time.Sleep(readPause)
	}
}

func (c client) write(number int) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	id, begin := fmt.Sprint("go-", number), now()
	response, err := c.Txn(ctx).Then(
		clientv3.OpPut(logPrefix+id, id),
		clientv3.OpPut(fmt.Sprint(slotPrefix, number%slots), id),
		clientv3.OpDelete(fmt.Sprint(slotPrefix, (number+slots/2)%slots)),
	).Commit()
	if err != nil {
		log.Printf("write %s: %v", id, err)
		record("unknown", id)
		return
	}
	record("write", begin, now(), fmt.Sprint(id, "@", response.Header.Revision))
}

func (c client) list(ctx context.Context) (*clientv3.GetResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return c.Get(ctx, slotPrefix, clientv3.WithPrefix())
}

func (c client) read(ctx context.Context) error {
	begin := now()
	response, err := c.list(ctx)
	if err == nil {
		record("read", begin, now(), response.Header.Revision, describe(response.Kvs...))
	}
	return err
}

func (c client) watch(ctx context.Context) error {
	start, err := c.list(ctx)
	if err != nil {
		return err
	}
	position := start.Header.Revision
	record("watch", position)
	for {
		err = nil
		for response := range c.Watch(ctx, logPrefix, clientv3.WithPrefix(), clientv3.WithRev(position+1)) {
			err = response.Err()
			for _, event := range response.Events {
				record("event", describe(event.Kv))
				position = event.Kv.ModRevision
			}
		}
		// The library logs in before it reopens a stream, and gives up its watches if that login meets an election.
		var refusal rpctypes.EtcdError
		if !errors.As(err, &refusal) || refusal.Code() != codes.Unavailable {
			break
		}
		log.Printf("watch: resuming after %v", err)
	}
	if errors.Is(err, rpctypes.ErrCompacted) {
		record("ended", "COMPACTED")
	} else {
		record("ended", "CANCELLED")
	}
	return err
}

// cache lists and then watches, as Kubernetes' informers do. The client has no cache of its own.
func (c client) cache(ctx context.Context) error {
	start, err := c.list(ctx)
	if err != nil {
		return err
	}
	view := map[string]*mvccpb.KeyValue{}
	for _, stored := range start.Kvs {
		view[string(stored.Key)] = stored
	}
	recordView(start.Header.Revision, view)
	for response := range c.Watch(ctx, slotPrefix, clientv3.WithPrefix(), clientv3.WithRev(start.Header.Revision+1)) {
		err = response.Err()
		for _, event := range response.Events {
			if event.Type == clientv3.EventTypeDelete {
				delete(view, string(event.Kv.Key))
			} else {
				view[string(event.Kv.Key)] = event.Kv
			}
		}
		if count := len(response.Events); count > 0 {
			recordView(response.Events[count-1].Kv.ModRevision, view)
		}
	}
	return err
}

func recordView(revision int64, view map[string]*mvccpb.KeyValue) {
	var ordered []*mvccpb.KeyValue
	for _, key := range slices.Sorted(maps.Keys(view)) {
		ordered = append(ordered, view[key])
	}
	record("view", revision, describe(ordered...))
}

// lock records a hold only if the cluster confirms it at its end, because a session learns late of its expiry.
func (c client) lock(ctx context.Context) error {
	session, err := concurrency.NewSession(c.Client, concurrency.WithTTL(ttlSeconds))
	if err != nil {
		return err
	}
	defer session.Close()
	mutex := concurrency.NewMutex(session, lockName)
	if err := mutex.Lock(session.Ctx()); err != nil {
		return err
	}
	begin := now()
	time.Sleep(holdTime)
	end := now()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := c.Txn(ctx).If(mutex.IsOwner()).Then(clientv3.OpGet(mutex.Key())).Commit()
	if err != nil {
		return err
	}
	if !response.Succeeded {
		return errors.New("the lock was lost")
	}
	record("hold", begin, end, response.Responses[0].GetResponseRange().Kvs[0].CreateRevision)
	return nil
}

func describe(versions ...*mvccpb.KeyValue) string {
	var words []string
	for _, version := range versions {
		words = append(words, fmt.Sprintf("%s@%d", version.Value, version.ModRevision))
	}
	return strings.Join(words, " ")
}

func record(words ...any) {
	fmt.Println(words...)
}

// now reads the clock of Java's System.nanoTime. Go's own monotonic readings count from the start of the process.
func now() int64 {
	var reading unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &reading); err != nil {
		log.Fatal(err)
	}
	return reading.Nano()
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}
