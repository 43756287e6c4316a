# shellcheck shell=bash disable=SC2154 # dev/lib.sh sets $top
# Runs the shell blocks of the pages in docs/operators, in the calling shell and the current folder. Needs dev/lib.sh.
#
# All pages use the example cluster of operations.md, and its functions. Their text gets two changes: member N listens on $net.1N
# instead of 127.0.0.1N, so that no command reaches another cluster, and "retry" is renamed, since dev/lib.sh has that name too.
# A comment "SCRIPT runs: FUNCTION" in a page calls that function. It may write keys, check results or inject a fault, but must
# set up nothing that the page's commands need.

pages=$top/docs/operators
net=127.$((64 + $$ / 256 % 128)).$(($$ % 256))
export ETCDCTL_COMMAND_TIMEOUT=20s # for busy machines
page_output=/dev/null # the output of the running block

# run_page PAGE [FIRST_HEADING [END_HEADING]]: each command must succeed, and each line of a text block must be in the output of
# the shell block before it. Block and output are kept as blocks/PAGE-LINE.sh and .output. Progress goes to descriptor 3.
run_page() {
  local page_block page_blocks
  mkdir -p blocks
  sed "s/127\.0\.0\.1\([1-4$]\)/$net.1\1/g; s/\bretry\b/page_retry/g" "$pages/$1.md" > blocks/page.md
  page_blocks=$(awk -v page="$1" -v first="${2-}" -v end="${3-}" '
    function begin() { block = sprintf("blocks/%s-%d", page, NR); print block; return block ".sh" }
    first && $0 != "## " first { next }
    { first = "" }
    $0 == "## " end { exit }
    /^<!-- dev\/[a-z\/]* skips/ { skip = 1 }
    /^<!-- dev\/[a-z\/]* runs: / { print $4 > begin() }
    /^```$/ { file = ""; skip = 0 }
    file { print > file }
    /^```sh$/ && !skip { file = begin() }
    /^```text$/ { file = block ".expected" }
  ' blocks/page.md)
  [[ $page_blocks ]] || fail "$1.md has no commands${2:+ from \"$2\" on}"
  for page_block in $page_blocks; do
    page_output=$page_block.output
    echo "after $SECONDS s, $1.md:${page_block##*-}: $(head -n 1 "$page_block.sh")" >&3
    # shellcheck source=/dev/null
    . "$page_block.sh" > "$page_output" 2>&1 < /dev/null
    if [[ -f $page_block.expected ]] && grep -vxFf "$page_output" "$page_block.expected"; then fail 'the output lacks the lines above'; fi
  done
  page_output=/dev/null
}

# The checks use curl, which starts faster than quoratectl. The first argument is the number of a member.
declare -a token
request() { curl -fsS -m 20 --cacert ca.crt "https://$net.1$1:23790/$2" "${@:3}"; }
call() { request "$1" "v3/$2" -H "Authorization: ${token[$1]-}" -d "$3"; }
field() { sed -n "s/.*\"$1\":\"\([^\"]*\)\".*/\1/p" | grep .; }
b64() { printf %s "$1" | base64 -w0; }
login() { token[$1]=$(request "$1" v3/auth/authenticate -d "{\"name\": \"${2-root}\", \"password\": \"$(< root.password)\"}" | field token); }
put() { call "$1" kv/put "{\"key\": \"$(b64 "$2")\", \"value\": \"$(b64 "$3")\", \"lease\": ${4-0}}" | field revision; }
get() { call "$1" kv/range "{\"key\": \"$(b64 "$2")\"}" | field value | base64 -d; }
