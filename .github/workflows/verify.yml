name: verify

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      # The tests build etcd and etcdctl, and download the scenarios of etcd's Raft library.
      - uses: actions/setup-go@v7
        with:
          go-version-file: integration-tests/oracle/go.mod
          cache-dependency-path: integration-tests/oracle/go.sum
      # With the static checks, the slow unit tests and the controlled schedules.
      - run: ./mvnw -B verify -Pchecks '-Dunit.groups=!long'
      # A test that has skipped itself for a missing tool fails here.
      - run: .ci/reports
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-reports
          path: "**/target/surefire-reports"
          retention-days: 14
