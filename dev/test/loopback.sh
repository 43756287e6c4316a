# shellcheck shell=bash
# Functions for the scripts that run servers on loopback, with their output in the files log-* of the current folder.
fail() {
  echo "FAILED: $*" >&2
  tail -n 10 -- response log-* >&2 || true
  exit 1
}
port() { python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'; }
await() {
  local end=$((SECONDS + 180))
  until "$@"; do
    ((SECONDS < end)) || fail "timed out: $*"
    sleep 0.5
  done
}
