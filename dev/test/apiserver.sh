# shellcheck shell=bash
# Functions for the scripts that run a real kube-apiserver on loopback. Their files go to the current folder.
# shellcheck source=dev/test/loopback.sh
. "${BASH_SOURCE[0]%/*}/loopback.sh"
# answers STATUS METHOD PATH [BODY]
answers() {
  local type=application/json
  [[ $2 != PATCH ]] || type=application/merge-patch+json
  [[ $1 == "$(curl -s --noproxy '*' --max-time 60 --cacert crt -o response -w '%{http_code}' -H "Authorization: Bearer $token" \
    -H "Content-Type: $type" -X "$2" ${4:+--data-binary "$4"} "https://127.0.0.1:$api$3")" ]]
}
expect() { answers "$@" || fail "$2 $3 did not return $1"; }
# start_apiserver ENDPOINTS
start_apiserver() {
  openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out crt -subj /CN=test -addext subjectAltName=IP:127.0.0.1 2> /dev/null
  echo "$token,admin,1,system:masters" > tokens
  kube-apiserver --etcd-servers "$1" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
    --secure-port "$api" --tls-cert-file crt --tls-private-key-file key --token-auth-file tokens --authorization-mode RBAC \
    --service-cluster-ip-range 10.0.0.0/24 --service-account-key-file crt --service-account-signing-key-file key \
    --service-account-issuer "https://127.0.0.1:$api" > log-apiserver 2>&1 &
  await answers 200 GET /readyz
}

command -v kube-apiserver > /dev/null || fail 'kube-apiserver is missing (try --help)'
api=$(port) token=$(openssl rand -hex 16)
