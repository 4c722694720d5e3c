# Publishes what deploy/release builds when a tag such as v0.1.0 is pushed; see CONTRIBUTING.md. It runs no tests.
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
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Without a cache, so that no other run can influence the release.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: azure/setup-helm@v4
        with:
          version: v4.2.0
      - name: Choose the version and the registry
        run: |
          {
            echo "VERSION=${GITHUB_REF_NAME#v}"
            echo "CAIRN_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}"
          } >>"$GITHUB_ENV"
      - name: Build
        run: |
          deploy/release "$VERSION" "$RUNNER_TEMP/release" | tee "$RUNNER_TEMP/release.log"
          sed -n 's/^image: /IMAGE=/p' "$RUNNER_TEMP/release.log" >>"$GITHUB_ENV"
      - name: Publish the image and the chart
        working-directory: ${{ runner.temp }}/release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$IMAGE"
          helm push "etcd-$VERSION.tgz" "oci://$CAIRN_REGISTRY/cairn/charts"
      - name: Publish the Maven repository
        working-directory: ${{ runner.temp }}/release/maven
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          find . -type f -printf '%P\n' | sort | while read -r file; do
            curl --fail-with-body --no-progress-meter --max-time 300 --user "$GITHUB_ACTOR:$GH_TOKEN" \
              --upload-file "$file" "https://maven.pkg.github.com/${GITHUB_REPOSITORY,,}/$file"
          done
      # This step is the last, so that a release on GitHub means that everything is published.
      - name: Publish the files
        working-directory: ${{ runner.temp }}/release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          tar -czf "cairn-$VERSION-maven.tar.gz" maven
          options=(--repo "$GITHUB_REPOSITORY" --verify-tag --title "Cairn $VERSION")
          [[ $VERSION != *-* ]] || options+=(--prerelease)
          changelog=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md
          gh release create "$GITHUB_REF_NAME" "${options[@]}" --notes "See the [changelog]($changelog)." \
            cairn-* "etcd-$VERSION.tgz" SHA256SUMS
