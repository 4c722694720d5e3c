apiVersion: v2
name: etcd
description: >-
  A stand-in for Bitnami's charts 8 and 12, with their names, labels, volumes, URLs and secrets. Like chart 8, it
  removes a member when its pod stops, and adds it again when the pod returns.
version: 0.0.0
