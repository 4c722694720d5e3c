// Kubeload asks of a cluster what the API servers of a large Kubernetes cluster ask: guarded updates of node leases and
// pods, events under a lease, one watch for each kind and API server, lists by pages, and
// compactions. Updates are due at a fixed rate, and are timed from when they were due.
//
// It prints the line "running" when a load begins, and its figures as JSON in the last line. A failed request or a
// missing event ends it with exit status 1.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
)

func main() {
	o, err := parseOptions(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "kubeload:", err)
		os.Exit(2)
	}
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "kubeload:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	ctx := context.Background()
	if o.connections > 0 {
		result, err := storm(ctx, o)
		if err != nil {
			return err
		}
		return json.NewEncoder(os.Stdout).Encode(result)
	}
	c, err := connect(o)
	if err != nil {
		return err
	}
	if o.fill {
		return fill(ctx, c, o)
	}
	if err := c.readRevisions(ctx); err != nil {
		return err
	}
	var result any
	if o.searchSteps > 0 {
		result, err = search(ctx, c, o)
	} else {
		result, err = runLoad(ctx, c, o, endOfInput(o))
	}
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}

// endOfInput returns a channel that is closed when the standard input ends, or nil if that does not end the load.
func endOfInput(o options) <-chan struct{} {
	if !o.untilEOF {
		return nil
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = io.Copy(io.Discard, os.Stdin) // An error ends the input too.
	}()
	return ended
}
