# This workflow is checked with actionlint, but has never run on GitHub.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        stages:
          - lint
          - fast
          - full static
          - full simulation
          - full postgres
          - full storage
          - full cluster
          - full load
          - full api
          - full tools
          - full rest
          - archive
          - builds
          - extended
    runs-on: ubuntu-24.04
    container:
      image: python:3.15-bookworm # dev/install-etcd takes etcd 3.4 from Debian 12
      options: --privileged # the fault tests create network namespaces and mounts
    timeout-minutes: 90
    env:
      ETCD_PEERS: /opt/etcd-peers
      GOPATH: /go
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25}
      - uses: actions/setup-go@v7
        with: {go-version: '1.27', cache: false}
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - uses: mamba-org/setup-micromamba@v3 # for Helm, PostgreSQL, SeaweedFS and age
      - name: Put the wrapper's Maven on the PATH
        run: ./mvnw -B -v | sed -n 's,^Maven home. \(.*\),\1/bin,p' >> "$GITHUB_PATH"
      - run: apt-get update && apt-get install -y iproute2
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v6
        with:
          path: |
            /opt/etcd-peers
            /root/.m2/repository
            /go/pkg/mod
          key: ci-${{ matrix.stages }}-${{ hashFiles('**/pom.xml', '**/go.sum', 'dev/install-etcd') }}
          restore-keys: ci-${{ matrix.stages }}-
      - run: .ci/run ${{ matrix.stages }}
  macos: # the commands of the README
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25, cache: maven}
      - name: Put the wrapper's Maven on the PATH
        run: ./mvnw -B -v | sed -n 's,^Maven home. \(.*\),\1/bin,p' >> "$GITHUB_PATH"
      - name: Run a server
        run: |
          ./quorated &
          server=$!
          trap 'kill "$server"' EXIT
          until curl -fs http://localhost:2379/readyz; do
            kill -0 "$server"
            sleep 2
          done
          ./quoratectl put greeting hello
          ./quoratectl get greeting | grep -x hello
      - run: mvn -B verify
      - run: mvn -B -Dquick install
  windows: # the tests of the library and of its file operations
    runs-on: windows-2025
    timeout-minutes: 30
    defaults:
      run: {shell: bash}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: 25, cache: maven}
      - run: ./mvnw -B -Dquick -pl core-api -am install
      - run: ./mvnw -B -pl support/files,library verify
