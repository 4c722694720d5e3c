# Example for: bin/etcd --config-file conf/etcd.conf.yml
# Keys are the names of the flags (bin/etcd --help), except those of TLS; see docs/operate/configuration-file.md.
# Durations are in nanoseconds, except heartbeat-interval and election-timeout, which are in milliseconds.
name: default
data-dir: default.etcd
listen-client-urls: http://localhost:2379
advertise-client-urls: http://localhost:2379
listen-peer-urls: http://localhost:2380
initial-advertise-peer-urls: http://localhost:2380
initial-cluster: default=http://localhost:2380
initial-cluster-state: new
auto-compaction-retention: 1h
auto-compaction-early: true
log-level: info
