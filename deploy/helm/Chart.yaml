apiVersion: v2
# Parent charts derive the names of the services from this name.
name: etcd
description: Cairn, an etcd v3 server whose members bootstrap, join and repair their cluster themselves
type: application
version: 0.1.0-SNAPSHOT
appVersion: 3.7.5-cairn.0.1.0
kubeVersion: ">=1.27.0-0"
keywords: [etcd, cairn, key-value store]
