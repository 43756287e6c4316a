# shellcheck shell=bash
# The clusters, disasters and checks around the commands of docs/operators/disaster-recovery.md and manual-recovery.md.
# dev/release/operations reads this file, and calls each function where a comment of a page names it.

election_millis=${ELECTION_MILLIS:-400} # raise it on a busy machine
pid=()
# shellcheck source=/dev/null
start() { (set -a; . "./m$1.env"; exec quorated "${@:2}") >> "m$1.log" 2>&1 & pid[$1]=$!; }
stop() { kill "${pid[$1]}"; wait "${pid[$1]}" || true; }
retry() {
  local deadline=$((SECONDS + 180))
  until "$@"; do
    ((SECONDS < deadline)) || return 1
    sleep 0.2
  done
}

# These use curl, which starts faster than quoratectl.
request() { curl -fsS -m 5 "http://127.0.0.1$1:23790/$2" "${@:3}"; }
await() { for n; do retry request "$n" readyz; done; }
put() { retry request 1 v3/kv/put -d "{\"key\": \"$(printf color | base64)\", \"value\": \"$(printf %s "$1" | base64)\"}"; }
expect() {
  local n
  for n in "${@:2}"; do
    retry request "$n" v3/kv/range -d "{\"key\": \"$(printf color | base64)\"}" -o value.json
    grep -F "\"value\":\"$(printf %s "$1" | base64)\"" value.json
  done
}

start_cluster() {
  mkdir release
  tar -xzf quorate.tar.gz -C release --strip-components=1
  export PATH=$PWD/release/bin:$PATH QUORATE_JAVA_OPTS='-Xmx256m -XX:TieredStopAtLevel=1'
  export ETCDCTL_DIAL_TIMEOUT=20s ETCDCTL_COMMAND_TIMEOUT=20s
  export ETCDCTL_ENDPOINTS=http://127.0.0.11:23790,http://127.0.0.12:23790,http://127.0.0.13:23790
  for n in 1 2 3; do
    cat > "m$n.env" << END
ETCD_NAME=m$n
ETCD_DATA_DIR=m$n.data
ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1$n:23790
ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1$n:23790
ETCD_LISTEN_PEER_URLS=http://127.0.0.1$n:23800
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1$n:23800
ETCD_INITIAL_CLUSTER=m1=http://127.0.0.11:23800,m2=http://127.0.0.12:23800,m3=http://127.0.0.13:23800
ETCD_HEARTBEAT_INTERVAL=$((election_millis / 10))
ETCD_ELECTION_TIMEOUT=$election_millis
QUORATE_AUTOPILOT=true
END
    start "$n"
  done
  await 1 2 3
  put blue
  ETCDCTL_ENDPOINTS=http://127.0.0.11:23790 quoratectl snapshot save backup.db
  put red
}

expect_latest() { expect red 1 2 3; }
expect_backup() { expect blue 1 2 3; }

corrupt_m3() {
  stop 3
  printf xxxx | dd of="$(echo m3.data/member/wal/*.wal)" bs=1 seek=60 conv=notrunc
  start 3
  retry grep 'is kept, since it is corrupt' m3.log
  # shellcheck disable=SC2034 # the page uses it
  id=$(ls m3.data/member.retained)
  expect red 3
}

has_no_leader() { request 1 metrics -o metrics.txt && grep -x 'etcd_server_has_leader 0' metrics.txt; }
lose_quorum() {
  expect red 1
  stop 2; stop 3
  rm -r m2.data m3.data
  retry has_no_leader
}

retain_data() { mv m1.before-snapshot/member old; }
expect_retained() { grep -qx red blocks/*.output; }

turn_autopilot_off() {
  stop 1; stop 2; stop 3
  sed -i /AUTOPILOT/d m?.env
  start 1; start 2; start 3
  await 1 2 3
}

stop_majority() {
  stop 2; stop 3
  request 1 livez
  request 1 metrics -o metrics.txt
  [[ $(curl -s -o /dev/null -w '%{http_code}' http://127.0.0.11:23790/readyz) == 503 ]]
}

truncate_wal() {
  stop 1; stop 2; stop 3
  truncate -s 10000 m1.data/member/wal/*.wal
}
expect_single() { expect blue 1; stop 1; }
