# Builds and publishes a release when a tag such as v0.1.0 is pushed; see docs/internals/publishing.md. Each job can run
# again after a failure.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  # The class cache is made by a JVM that runs, so each architecture is built on its own processor.
  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    env:
      ARCH: ${{ matrix.arch }}
      CAIRN_URL: ${{ github.server_url }}/${{ github.repository }}
      CAIRN_MAINTAINER: ${{ vars.CAIRN_MAINTAINER }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # Without caches, so that no other run can influence the release.
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          check-latest: true
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - name: Build the files
        run: |
          export CAIRN_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}
          deploy/release "${GITHUB_REF_NAME#v}" "dist/$ARCH/files"
      - name: Install the deb, and use it
        run: |
          sudo apt-get install --yes --no-install-recommends "./dist/$ARCH/files/"*.deb
          sudo timeout 120 systemctl start etcd
          etcdctl put greeting hello
          sudo grep -q /usr/lib/cairn/cache/ "/proc/$(systemctl show --property=MainPID --value etcd)/maps"
      - name: Build the image from the archive
        run: |
          mkdir dist/context
          tar -xzf "dist/$ARCH/files/"cairn-*-linux-*.tar.gz -C dist/context --strip-components=1
          image=$(sed -n 's/^ *image: //p' dist/context/deploy/compose/compose.yaml)
          docker build -f dist/context/deploy/container/Dockerfile -t "$image" dist/context
          docker run --rm "$image" etcd --version
          docker save --output "dist/$ARCH/image.tar" "$image"
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.arch }}
          path: dist/${{ matrix.arch }}
          overwrite: true

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v5
        with:
          version: v4.2.0
      - uses: actions/download-artifact@v8
        with:
          path: dist
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          export CAIRN_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          deploy/publish/github "${GITHUB_REF_NAME#v}" dist/arm64 dist/amd64
