package proxy

import (
	"sync/atomic"
	"time"
)

// blackHole is true while a relay drops all traffic.
type blackHole struct{ atomic.Bool }

// await returns after the relay passes traffic again, or is closed.
func (h *blackHole) await(closed <-chan struct{}) {
	for h.Load() {
		select {
		case <-closed:
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}
