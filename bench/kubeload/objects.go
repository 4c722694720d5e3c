package main

import (
	"encoding/binary"
	"fmt"
	"math/rand"
	"strings"
	"time"
)

const (
	leasePrefix = "/registry/leases/"
	podPrefix   = "/registry/pods/"

	leaseBytes = 500
	podBytes   = 12000
	eventBytes = 700
	namespaces = 50

	managedFields = `"k:{\"name\":\"E%d\"}":{".":{},"f:name":{},"f:value":{}},` +
		`"f:resources":{"f:limits":{}},"uid":"%016x",`
)

// objects numbers the objects that are updated: first the leases of the nodes, then the pods.
type objects struct {
	nodes, pods int
	encrypted   bool
}

func (o objects) count() int { return o.nodes + o.pods }

// key returns the key of an object and the size of its value.
func (o objects) key(number int) (string, int) {
	if number < o.nodes {
		return fmt.Sprintf(leasePrefix+"kube-node-lease/node-%d", number), leaseBytes
	}
	return fmt.Sprintf(podPrefix+"ns-%d/web-%d", number%namespaces, number), podBytes
}

func eventKey(r *rand.Rand) string { return fmt.Sprintf("/registry/events/ns/%x", r.Uint64()) }

// value begins with the current time, and compresses about as a pod does, unless it is encrypted.
func (o objects) value(r *rand.Rand, size int) string {
	var b strings.Builder
	b.Write(binary.BigEndian.AppendUint64(nil, uint64(time.Now().UnixNano())))
	for o.encrypted && b.Len() < size {
		b.Write(binary.BigEndian.AppendUint64(nil, r.Uint64()))
	}
	for b.Len() < size {
		fmt.Fprintf(&b, managedFields, r.Intn(40), r.Uint64())
	}
	return b.String()
}

// age is the time since a value was made.
func age(value []byte) time.Duration {
	return time.Since(time.Unix(0, int64(binary.BigEndian.Uint64(value))))
}
