//go:build suite

// Package kubernetes keeps the modules that Kubernetes' storage tests need in go.mod. It is never compiled.
package kubernetes

import (
	_ "k8s.io/apiserver/pkg/storage/cacher"
	_ "k8s.io/apiserver/pkg/storage/etcd3"
)
