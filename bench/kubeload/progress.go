package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// progressPeriod is how often Kubernetes requests progress while a consistent read waits for its cache.
const progressPeriod = 100 * time.Millisecond

// requestProgress times progress requests until their answer. A member may leave a request unanswered; the answer to a
// later one then counts for both. So the requests go on after the load, untimed, until none is pending.
func (l *load) requestProgress(ctx context.Context, server *apiServer) {
	// The metadata of the context selects the stream.
	stream := clientv3.WithRequireLeader(ctx)
	for sleep(ctx, progressPeriod) {
		switch {
		case l.running.Err() == nil:
			server.pending.add(server.written.Load())
		case server.pending.isEmpty():
			return
		case server.pending.longestWait() > drainTimeout:
			l.fail(fmt.Errorf("progress request of API server %d: no answer", server.number))
			return
		}
		if err := server.client.RequestProgress(stream); err != nil && !l.restarts {
			l.fail(fmt.Errorf("progress request of API server %d: %w", server.number, err))
		}
	}
}

// pendingProgress holds the unanswered progress requests of a stream, oldest first. It is safe for concurrent use.
type pendingProgress struct {
	mutex    sync.Mutex
	requests []progressRequest
}

type progressRequest struct {
	sent time.Time
	// revision was acknowledged before the request. An answer below it is of no use to a consistent read.
	revision int64
}

func (p *pendingProgress) add(revision int64) { p.addSent(time.Now(), revision) }

func (p *pendingProgress) addSent(sent time.Time, revision int64) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.requests = append(p.requests, progressRequest{sent, revision})
}

// answer records the latency of each request that a notification at this revision satisfies.
func (p *pendingProgress) answer(revision int64, latencies *samples) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.requests = slices.DeleteFunc(p.requests, func(request progressRequest) bool {
		if request.revision > revision {
			return false
		}
		latencies.add(time.Since(request.sent))
		return true
	})
}

func (p *pendingProgress) isEmpty() bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return len(p.requests) == 0
}

func (p *pendingProgress) longestWait() time.Duration {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if len(p.requests) == 0 {
		return 0
	}
	return time.Since(p.requests[0].sent)
}
