# The Go modules of the tests and benchmarks are not listed. They pin the releases of etcd and Kubernetes that Cairn is
# compared with, and the dependencies of those releases.
version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /embedded/consumer, /examples/*]
    schedule:
      interval: weekly
    ignore:
      - dependency-name: "dev.cairn:*"
    groups:
      java:
        update-types: [minor, patch]

  - package-ecosystem: gomod
    directory: /deploy/container/etcdctl
    schedule:
      interval: monthly
    allow:
      - dependency-type: all
    # The image has the etcdctl of the release that Cairn implements.
    ignore:
      - dependency-name: "go.etcd.io/*"
    groups:
      etcdctl:
        patterns: ["*"]

  - package-ecosystem: docker
    directory: /deploy/container
    schedule:
      interval: monthly
    ignore:
      - dependency-name: eclipse-temurin
        update-types: ["version-update:semver-major"]

  - package-ecosystem: npm
    directory: /server/console
    schedule:
      interval: monthly
    groups:
      console:
        patterns: ["*"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
