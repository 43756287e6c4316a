# shellcheck shell=bash
# Functions that the scripts in dev/ share. A script in a subfolder reads them before it changes its working directory:
#
#   # shellcheck source=dev/lib.sh
#   . "$(dirname -- "$(readlink -f -- "$0")")/../lib.sh"

script=$(readlink -f -- "$0")
# shellcheck disable=SC2034 # the scripts use it
top=$(dirname -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")") # the root of the checkout

# Prints the comment at the start of the script, and exits.
show_help() {
  sed -En '1d; /^# shellcheck /q; /^#/!q; s/^# ?//p' "$script"
  exit 0
}

# fail MESSAGE [STATUS]: exits, by default with 1.
fail() {
  echo "${script##*/}: $1" >&2
  exit "${2:-1}"
}

# Rejects the arguments of the script with the message $1.
reject() { fail "$1 (try --help)" 2; }

# Runs a command until it succeeds, and fails after $retry_seconds.
retry() {
  local deadline=$((SECONDS + ${retry_seconds:-180}))
  until "$@"; do
    ((SECONDS < deadline)) || fail "timed out waiting for: $*"
    sleep 0.2
  done
}
