package main

import (
	"errors"
	"flag"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
)

// mix is the proportion of the kinds of updates.
type mix struct{ leases, pods, events int }

type options struct {
	endpoints []string
	tls       transport.TLSInfo
	servers   int
	objects   objects

	fill      bool
	fillBatch int

	rate      int
	duration  time.Duration
	untilEOF  bool
	mix       mix
	listPause time.Duration
	listsOnly bool
	getsOnly  bool
	compact   bool
	listers   int
	progress  bool
	gets      int
	streams   bool
	restarts  bool
	prevKV    bool

	connections int

	searchSteps int
	warmUp      time.Duration
}

func parseOptions(arguments []string) (options, error) {
	var o options
	f := flag.NewFlagSet("kubeload", flag.ExitOnError)
	endpoints := f.String("endpoints", "127.0.0.1:2379", "the members, separated by commas")
	f.StringVar(&o.tls.TrustedCAFile, "cacert", "", "the certificate of the members' CA")
	f.StringVar(&o.tls.CertFile, "cert", "", "the client certificate")
	f.StringVar(&o.tls.KeyFile, "key", "", "the key of the client certificate")
	f.IntVar(&o.servers, "servers", 3, "API servers; each has one client and uses one member")
	f.IntVar(&o.objects.nodes, "nodes", 5000, "node leases")
	f.IntVar(&o.objects.pods, "pods", 10000, "pods")
	f.BoolVar(&o.fill, "fill", false, "create the objects and exit")
	f.IntVar(&o.fillBatch, "fill-batch", 1, "objects that one request of --fill creates")
	f.IntVar(&o.rate, "rate", 1000, "updates a second; 0 for as many as 200 callers achieve")
	f.DurationVar(&o.duration, "duration", 20*time.Second, "duration of the load, or of one step of a search")
	f.BoolVar(&o.untilEOF, "until-eof", false, "end the load earlier if the standard input ends")
	weights := f.String("mix", "7:2:1", "proportion of lease updates, pod updates and new events")
	f.DurationVar(&o.listPause, "list-pause", 4*time.Second, "pause before each list by pages; 0 for no lists")
	f.BoolVar(&o.listsOnly, "lists-only", false, "send no updates or compactions, and list by pages without a pause")
	f.BoolVar(&o.getsOnly, "gets-only", false, "send nothing but the gets of --gets")
	f.BoolVar(&o.compact, "compact", true, "after every second list, compact to the revision of the list before")
	f.IntVar(&o.listers, "listers", 0, "callers that list all pods without pages, again and again")
	f.BoolVar(&o.progress, "progress", false, "each API server requests the progress of its watches every 100 ms")
	f.IntVar(&o.gets, "gets", 0, "linearizable gets a second; with --progress, each then waits for its API server's watch")
	f.BoolVar(&o.streams, "streams", false, "list by RangeStream instead of pages")
	f.BoolVar(&o.restarts, "restarts", false, "expect restarts: use all members, and repeat what a restart interrupts")
	f.BoolVar(&o.prevKV, "prev-kv", true, "watch with previous values")
	f.BoolVar(&o.objects.encrypted, "encrypted", false, "write values that do not compress")
	f.IntVar(&o.connections, "connections", 0, "connect this many clients at once, read a key with each, and exit")
	f.IntVar(&o.searchSteps, "search-steps", 0, "search the highest rate with p99 below 100 ms in this many steps")
	f.DurationVar(&o.warmUp, "warm-up", 20*time.Second, "duration of the load at full speed before a search")
	if err := f.Parse(arguments); err != nil {
		return o, err
	}
	o.endpoints = strings.Split(*endpoints, ",")
	m := &o.mix
	_, err := fmt.Sscanf(*weights, "%d:%d:%d\n", &m.leases, &m.pods, &m.events)
	switch {
	case f.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q", f.Arg(0))
	case err != nil || min(m.leases, m.pods, m.events) < 0 || m.leases+m.pods+m.events == 0:
		return o, fmt.Errorf("--mix must be like 7:2:1, not %q", *weights)
	case min(o.servers, o.objects.nodes, o.objects.pods, o.fillBatch) < 1 || min(o.duration, o.warmUp) <= 0:
		return o, errors.New("--servers, --nodes, --pods, --fill-batch, --duration and --warm-up must be positive")
	case min(o.rate, o.gets, o.listers, o.searchSteps, o.connections) < 0 || o.listPause < 0:
		return o, errors.New("--rate, --gets, --listers, --search-steps, --connections and --list-pause must not be negative")
	}
	return o, nil
}
