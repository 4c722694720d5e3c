package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// slow is the latency from which a request counts as slow.
	slow = 100 * time.Millisecond

	// drainTimeout is how long events and answers may take after the last update.
	drainTimeout = 15 * time.Second

	// eventTTL is how long events outlive their load, as in Kubernetes. If they expired sooner, their deletion would
	// stall whichever load runs next.
	eventTTL = time.Hour
)

// figures is the result of a load. Times are in milliseconds. A quantile without samples is left out.
type figures struct {
	Updates      int     `json:"updates"`
	Rate         float64 `json:"rate"`
	Slow         int     `json:"slow"`
	Repeated     int64   `json:"repeated"`
	P50          float64 `json:"p50,omitempty"`
	P99          float64 `json:"p99,omitempty"`
	P999         float64 `json:"p999,omitempty"`
	Max          float64 `json:"max,omitempty"`
	EventP99     float64 `json:"event_p99,omitempty"`
	ListP50      float64 `json:"list_p50,omitempty"`
	ProgressP50  float64 `json:"progress_p50,omitempty"`
	ProgressP99  float64 `json:"progress_p99,omitempty"`
	GetP50       float64 `json:"get_p50,omitempty"`
	CachedGetP50 float64 `json:"cached_get_p50,omitempty"`
	Gets         int     `json:"gets"`
	Lists        int     `json:"lists"`
	WholeLists   int64   `json:"whole_lists"`
}

// load is the state that the goroutines of one load share.
type load struct {
	options
	cluster    *cluster
	servers    []*apiServer
	eventLease clientv3.LeaseID
	begin, end time.Time

	// running ends when no new request may start. Requests in flight use another context.
	running context.Context
	// fail ends the load. The first error is kept.
	fail context.CancelCauseFunc

	tickets, repeated, wholeLists    atomic.Int64
	updates, events, lists, progress samples
	reads, cachedReads               samples
	deliveries                       *deliveries
}

// apiServer is one client with its watches.
type apiServer struct {
	number int
	client *clientv3.Client
	// written is the revision of a recent update of this API server.
	written atomic.Int64
	pending pendingProgress
	// watched is the revision that the watch of the pods has reached, and waiting holds the gets that need a later one.
	watched atomic.Int64
	waiting pendingProgress
}

// runLoad runs one load for its duration, or until stop is closed.
func runLoad(ctx context.Context, c *cluster, o options, stop <-chan struct{}) (figures, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	l := &load{options: o, cluster: c, fail: fail}
	if err := l.prepare(ctx); err != nil {
		return figures{}, err
	}
	fmt.Println("running")
	l.begin = time.Now()
	l.end = l.begin.Add(o.duration)
	running, finish := context.WithDeadline(ctx, l.end)
	defer finish()
	l.running = running

	var group sync.WaitGroup
	if o.listsOnly {
		group.Go(func() { l.listWithoutPause(ctx) })
	} else if !o.getsOnly {
		for caller := range callers {
			group.Go(func() { l.sendUpdates(ctx, caller) })
		}
		if o.listPause > 0 {
			group.Go(func() { l.listAndCompact(ctx) })
		}
	}
	if o.gets > 0 {
		group.Go(func() { l.sendGets(ctx) })
	}
	for lister := range o.listers {
		group.Go(func() { l.listWhole(lister) })
	}
	if o.progress {
		for _, server := range l.servers {
			group.Go(func() { l.requestProgress(ctx, server) })
		}
	}
	select {
	case <-running.Done():
	case <-stop:
		finish()
	}
	elapsed := min(time.Since(l.begin), o.duration)
	group.Wait()
	if err := l.deliveries.await(ctx, drainTimeout); err != nil {
		fail(err)
	}
	return l.figures(elapsed), context.Cause(ctx)
}

// prepare grants the lease of the events and starts the watches, which last as long as ctx.
func (l *load) prepare(ctx context.Context) error {
	call, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	first := l.cluster.clients[0]
	if l.mix.events > 0 {
		lease, err := first.Grant(call, int64((eventTTL + l.duration).Seconds()))
		if err != nil {
			return fmt.Errorf("grant of a lease: %w", err)
		}
		l.eventLease = lease.ID
	}
	current, err := first.Get(call, leasePrefix)
	if err != nil {
		return fmt.Errorf("read of the revision: %w", err)
	}
	from := current.Header.Revision + 1
	l.deliveries = newDeliveries(len(l.cluster.clients), from)
	for number, client := range l.cluster.clients {
		server := &apiServer{number: number, client: client}
		l.servers = append(l.servers, server)
		l.startWatch(ctx, server, leasePrefix, from)
		l.startWatch(ctx, server, podPrefix, from)
	}
	return nil
}

func (l *load) figures(elapsed time.Duration) figures {
	return figures{
		Updates:      l.updates.count(),
		Rate:         float64(l.updates.count()) / elapsed.Seconds(),
		Slow:         l.updates.over(slow),
		Repeated:     l.repeated.Load(),
		P50:          l.updates.millis(0.5),
		P99:          l.updates.millis(0.99),
		P999:         l.updates.millis(0.999),
		Max:          l.updates.millis(1),
		EventP99:     l.events.millis(0.99),
		ListP50:      l.lists.millis(0.5),
		ProgressP50:  l.progress.millis(0.5),
		ProgressP99:  l.progress.millis(0.99),
		GetP50:       l.reads.millis(0.5),
		CachedGetP50: l.cachedReads.millis(0.5),
		Gets:         l.reads.count(),
		Lists:        l.lists.count(),
		WholeLists:   l.wholeLists.Load(),
	}
}

// sleep returns false if ctx ends first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(duration):
		return true
	}
}
