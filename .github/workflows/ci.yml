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
      image: golang:1.26-bookworm # dev/install-etcd takes etcd 3.4 from Debian 12
      options: --privileged # the fault tests create network namespaces and mounts
    timeout-minutes: 90
    env:
      ETCD_PEERS: /opt/etcd-peers
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with: {node-version: 20}
      - uses: actions/setup-java@v5 # for the packages: conda-forge's JDK cannot link a runtime. The last version is the default.
        with: {distribution: temurin, java-version: "25\n17"}
      - uses: mamba-org/setup-micromamba@v2 # for Java 25, SeaweedFS and age
      - run: apt-get update && apt-get install -y openjdk-17-jdk maven python3-venv iproute2
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v4
        with:
          path: |
            /opt/etcd-peers
            /root/.m2/repository
            /go/pkg/mod
          key: ci-${{ matrix.stages }}-${{ hashFiles('**/pom.xml', '**/go.sum', 'dev/install-etcd') }}
          restore-keys: ci-${{ matrix.stages }}-
      - run: QUORATE_PACKAGE_JDK="$JAVA_HOME_25_X64" .ci/run ${{ matrix.stages }}
  macos: # the commands of the README
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 21, cache: maven}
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
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 17, cache: maven}
      - run: mvn -B -Dquick -pl core-api -am install
      - run: mvn -B -pl support/files,library verify
