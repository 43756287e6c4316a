# shellcheck shell=bash disable=SC2154 # dev/pages.sh sets the variables
# Runs the sections of docs/operators/disaster-recovery.md, and has the faults and checks that the page's comments name.
# dev/release/operations reads this file. The functions start, stop and page_retry come from operations.md.

recover_with_autopilot() {
  prepare autopilot_on
  run_page disaster-recovery 'Corrupt member' 'Recover a cluster'
  run_page disaster-recovery 'Retained data' 'Members disagree'
}

recover_manually() {
  prepare autopilot_off
  run_page disaster-recovery 'Replace a member' 'Corrupt member'
  run_page disaster-recovery 'Recover a cluster' 'After a recovery'
}

# $1 is one of the functions that the page defines before its first section.
prepare() {
  run_page disaster-recovery '' 'Replace a member'
  page_output=$1.output
  { "$1"; write_after_backup; } > "$page_output" 2>&1 < /dev/null
}

# The backup of operations.md has the color blue.
write_after_backup() { retry login 1 && retry put 1 /app/color red; }

read_color() { login "$1" && color=$(get "$1" /app/color); }
expect() {
  local n
  for n in "${@:2}"; do
    retry read_color "$n"
    [[ $color == "$1" ]] || fail "m$n has the color $color instead of $1"
  done
}
expect_latest() { expect red 1 2 3; }
expect_backup() { expect blue 1 2 3; }
expect_single() { expect green 1; }
expect_retained() { grep '"value":"red"' retained.jsonl; }

# The seed must replace itself, and keep the corrupt data until the operator deletes it.
corrupt_one_seed() {
  stop 3
  local files=(m3.data/member/wal/*.wal)
  printf xxxx | dd of="${files[-1]}" bs=1 seek=60 conv=notrunc
  start 3
  page_retry grep 'is kept, since it is corrupt' m3.log
  expect_latest
  page_retry quoratectl endpoint health
  rm -r m3.data/member.retained/*
}

has_no_leader() { curl -fsS "http://$net.11:23810/metrics" | grep -x 'etcd_server_has_leader 0'; }

lose_two_seeds() {
  stop 2
  stop 3
  mv m2.data m2.lost
  mv m3.data m3.lost
  page_retry has_no_leader
}

truncate_last_wal() {
  stop 1
  stop 2
  stop 3
  truncate -s 10000 m1.data/member/wal/*.wal
}

# Grows the cluster to five voters, and kills it after a write that m1 has and m2 lacks.
leave_two_of_five() {
  local n
  for n in 4 5; do
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=quorate -CA ca.crt -CAkey ca.key \
      -keyout "m$n.key" -out "m$n.crt" -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth \
      -addext "subjectAltName=IP:$net.1$n,IP:127.0.0.1"
    sed "/^ETCD_INITIAL_CLUSTER/d; s/=m3/=m$n/; s/[.]13:/.1$n:/" m3.env > "m$n.env"
    add_member "$n"
  done
  stop 2
  stop 5 # so the write's quorum includes m1
  retry login 1
  retry put 1 /app/color green > last-revision
  kill -KILL "${pid[1]}" "${pid[3]}" "${pid[4]}"
  wait "${pid[1]}" "${pid[3]}" "${pid[4]}" || true
}

expect_one_file_with_last_write() {
  quoratectl export --snapshot m1.db | grep '"value":"green"'
  quoratectl export --snapshot m2.db | grep '"value":"red"'
}

members() { call 1 cluster/member/list '{}' | grep -oE '"(cluster_id|ID)":"[0-9]+"'; }
revision() { call 1 kv/range '{"key": "AA=="}' | field revision; }

# The cluster has the last write, and ignores m4, which returns with its old data.
expect_recovered() {
  local before lines
  expect green 1 2 3
  (($(revision) > $(< last-revision) + 1000000)) || fail 'the revision was not raised'
  before=$(members && revision)
  lines=$(wc -l < m4.log)
  start 4
  retry awk "NR > $lines && /cluster ID mismatch/ { found = 1 } END { exit !found }" m4.log
  expect green 1 2 3
  [[ $(members && revision) == "$before" ]] || fail 'the former member has changed the cluster'
  stop 4
}
