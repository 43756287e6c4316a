# Shell functions used by the steps of walkthrough.sh.

# Runs a command until it exits or has printed the given number of lines, stops it, and prints its output and exit code.
# The variable $seen can name a file that receives the output meanwhile.
lines() {
  local wanted=$1 out=${seen:-} pid
  shift
  [ -n "$out" ] || out=$(mktemp -p .)
  : > "$out"
  "$@" >> "$out" &
  pid=$!
  while kill -0 $pid 2> /dev/null && (($(wc -l < "$out") < wanted)); do sleep 0.02; done
  kill -TERM $pid 2> /dev/null
  wait $pid
  echo "exit $?" >> "$out"
  cat "$out"
}

# Starts an interactive watch, sends it the given lines, and keeps its input open.
typed() {
  local input=input.$BASHPID
  mkfifo "$input"
  exec 7<> "$input"
  printf '%s\n' "$@" >&7
  exec etcdctl watch -i <&7
}

# Runs a transaction given as lines.
txn() { printf '%s\n' "$@" | etcdctl txn; }

# Acquires a lock or wins an election, and holds it until "release".
held() {
  : > held.out
  etcdctl "$@" >> held.out &
  holder=$!
  while kill -0 $holder 2> /dev/null && (($(wc -l < held.out) < 2)); do sleep 0.02; done
}
release() {
  kill -TERM $holder
  wait $holder
  echo "exit $?"
}

revision() { grep -o '"revision":[0-9]*' | cut -d: -f2; }
count() { etcdctl get "$1" --prefix --count-only -w fields | sed -n 's/^"Count" : //p'; }
wait_for_keys() { until [ "$(count "$1")" = "$2" ]; do sleep 0.05; done; }
until_gone() { wait_for_keys "$1" 0; }

# Returns when each member has applied all earlier writes.
caught_up() { for each in ${ETCDCTL_ENDPOINTS//,/ }; do ETCDCTL_ENDPOINTS=$each etcdctl get caught-up; done; }
