package main

import (
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

func TestMissingEventIsAnErrorEvenIfTheCountIsRight(t *testing.T) {
	d := newDeliveries(2, 10)
	d.expect(10)
	d.expect(12)
	d.deliver(0, 10)
	d.deliver(0, 12)
	d.deliver(1, 10)
	d.deliver(1, 11)
	err := d.await(t.Context(), time.Millisecond)
	if err == nil || err.Error() != "missing events: 1; API server 1 lacks revision 12" {
		t.Fatalf("got %v", err)
	}
	d.deliver(1, 12)
	if err := d.await(t.Context(), time.Millisecond); err != nil {
		t.Fatal(err)
	}
}

func TestProgressBelowAnAcknowledgedRevisionIsNoAnswer(t *testing.T) {
	var pending pendingProgress
	var latencies samples
	for _, revision := range []int64{5, 7, 9} {
		pending.add(revision)
	}
	pending.answer(8, &latencies)
	if latencies.count() != 2 || pending.isEmpty() {
		t.Fatalf("%d answered", latencies.count())
	}
	pending.answer(9, &latencies)
	if latencies.count() != 3 || !pending.isEmpty() {
		t.Fatalf("%d answered", latencies.count())
	}
}

func TestBisectionEndsJustBelowTheLimit(t *testing.T) {
	for limit, least := range map[int]int{0: 0, 400: 200, 1100: 1020, 5000: 4640, 9900: 9200, 15000: 12000} {
		got, err := bisect(1000, 10000, 5, func(rate int) (bool, error) { return rate <= limit, nil })
		if err != nil || got < least || got > limit {
			t.Errorf("limit %d: got %d, %v", limit, got, err)
		}
	}
}

func TestUnsentUpdatesCountAsSlow(t *testing.T) {
	if !sustained(figures{Updates: 1000, Slow: 10}, 1000) {
		t.Error("1 % may be slow")
	}
	if sustained(figures{Updates: 1000, Slow: 20}, 1000) || sustained(figures{Updates: 980}, 1000) {
		t.Error("2 % may not be slow or unsent")
	}
}

func TestOnlyInterruptedRequestsAreRepeated(t *testing.T) {
	if !interrupted(rpctypes.ErrNoLeader) || !interrupted(rpctypes.ErrGRPCStopped) {
		t.Error("a restart explains these")
	}
	if interrupted(rpctypes.ErrCompacted) || interrupted(rpctypes.ErrNoSpace) {
		t.Error("a restart does not explain these")
	}
}

func TestQuantiles(t *testing.T) {
	var s samples
	for i := 200; i >= 0; i-- {
		s.add(time.Duration(i) * time.Millisecond)
	}
	if s.millis(0.5) != 100 || s.millis(0.99) != 198 || s.millis(1) != 200 || s.over(slow) != 100 {
		t.Errorf("got %v, %v, %v, %d", s.millis(0.5), s.millis(0.99), s.millis(1), s.over(slow))
	}
}

func TestInvalidOptions(t *testing.T) {
	for _, argument := range []string{"--mix=1:2", "--mix=0:0:0", "--mix=1:2:3:4", "--pods=0", "--rate=-1", "fill"} {
		if _, err := parseOptions([]string{argument}); err == nil {
			t.Errorf("%s is accepted", argument)
		}
	}
}
