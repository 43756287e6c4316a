# shellcheck shell=bash disable=SC2154 # dev/pages.sh sets the variables
# The checks between the commands of docs/operators/disaster-recovery.md and manual-recovery.md.
# dev/release/operations reads this file, and calls each function where a comment of a page names it.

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
expect_single() { expect blue 1; }
expect_retained() { grep '"value":"red"' retained.jsonl; }

expect_no_quorum() {
  request 1 livez
  [[ $(curl -s -o /dev/null -w '%{http_code}' "http://$net.11:23810/readyz") == 503 ]]
}
