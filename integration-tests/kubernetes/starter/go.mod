// Takes the place of etcd's server module in the build of Kubernetes' tests; see the package embed.
module go.etcd.io/etcd/server/v3

go 1.27.0

require go.uber.org/zap v1.27.1

require go.uber.org/multierr v1.10.0 // indirect
