//go:build suite

// Package oracle only holds the module's requirements together. etcd's common suite and its robustness suite are built
// by their paths and imported by nobody; the imports below keep what they need in go.mod and go.sum.
package oracle

import (
	_ "go.etcd.io/etcd/tests/v3/common"
	_ "go.etcd.io/etcd/tests/v3/robustness"
)
