# This workflow is checked with actionlint, but has never run on GitHub.
name: Nightly
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    runs-on: ubuntu-24.04
    container:
      image: python:3.15-bookworm
      options: --privileged --init # the fault tests create network namespaces and mounts, and leave orphans to reap
    timeout-minutes: 350
    env:
      ETCD_PEERS: /opt/etcd-peers
      QUORATE_TEST_S3_TOOLS: /opt/s3/bin
      GOPATH: /go
      CACHED: |
        /opt/etcd-peers
        /root/.m2/repository
        /go/pkg/mod
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the soak test builds the last release
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25}
      - uses: actions/setup-go@v7
        with: {go-version: '1.27', cache: false}
      - name: Put the wrapper's Maven on the PATH
        run: ./mvnw -B -v | sed -n 's,^Maven home. \(.*\),\1/bin,p' >> "$GITHUB_PATH"
      - run: apt-get update && apt-get install -y iproute2
      - uses: mamba-org/setup-micromamba@v3
      - run: micromamba create -q -y -p /opt/s3 -c conda-forge seaweedfs=4.18 age=1.3.1
      - run: micromamba create -q -y -p /opt/helm -c conda-forge kubernetes-helm=4.2.0 && echo /opt/helm/bin >> "$GITHUB_PATH"
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache/restore@v6
        id: cache
        with:
          path: ${{ env.CACHED }}
          key: nightly-${{ hashFiles('**/pom.xml', '**/go.sum', 'dev/install-etcd', '.github/workflows/nightly.yml') }}
          restore-keys: nightly-
      - run: dev/install-etcd 3.7.5 3.6.16 3.5.35
        id: etcd
      - run: eval "$(dev/install-postgres)" && dev/test/nightly --time 5h
      - uses: actions/cache/save@v6 # also after a failed suite
        if: ${{ !cancelled() && steps.etcd.outcome == 'success' && steps.cache.outputs.cache-hit != 'true' }}
        with:
          path: ${{ env.CACHED }}
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: logs
          path: |
            target/nightly
            target/soak
            target/fuzz/*/log
            target/fuzz/*/found
            tests/target/failsafe-reports
