package main

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const retryPause = 10 * time.Millisecond

// call sends a request. If restarts are expected, it repeats a failed request until the timeout.
func (l *load) call(ctx context.Context, timeout time.Duration, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := request(ctx)
	for err != nil && l.restarts && interrupted(err) && sleep(ctx, retryPause) {
		l.repeated.Add(1)
		err = request(ctx)
	}
	return err
}

// interrupted reports whether the stop of a member or a change of the leader explains the error.
func interrupted(err error) bool {
	code := status.Code(err)
	if known, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		code = known.Code()
	}
	// etcd reports a dropped proposal as Unknown, and a stream that it resets at its stop as Canceled or Internal.
	return code == codes.Unavailable || code == codes.Unknown || code == codes.Canceled || code == codes.Internal
}
