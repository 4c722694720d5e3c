package main

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// deliveries checks that each API server gets the event of each acknowledged update. It is safe for concurrent use.
type deliveries struct {
	mutex    sync.Mutex
	first    int64
	expected []int64
	// delivered is indexed by API server, then by the distance of a revision from first.
	delivered [][]bool
}

func newDeliveries(servers int, first int64) *deliveries {
	return &deliveries{first: first, delivered: make([][]bool, servers)}
}

func (d *deliveries) expect(revision int64) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.expected = append(d.expected, revision)
}

func (d *deliveries) deliver(server int, revision int64) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	for int64(len(d.delivered[server])) <= revision-d.first {
		d.delivered[server] = append(d.delivered[server], false)
	}
	d.delivered[server][revision-d.first] = true
}

// await returns an error if an event is still missing after the timeout.
func (d *deliveries) await(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := d.check()
	for err != nil && sleep(ctx, 100*time.Millisecond) {
		err = d.check()
	}
	return err
}

func (d *deliveries) check() error {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	missing, example := 0, ""
	for server, delivered := range d.delivered {
		for _, revision := range d.expected {
			if i := revision - d.first; i >= int64(len(delivered)) || !delivered[i] {
				if missing++; missing == 1 {
					example = fmt.Sprintf("API server %d lacks revision %d", server, revision)
				}
			}
		}
	}
	if missing > 0 {
		return fmt.Errorf("missing events: %d; %s", missing, example)
	}
	return nil
}
