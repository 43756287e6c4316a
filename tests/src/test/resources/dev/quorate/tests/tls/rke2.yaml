# The kinds of keys that RKE2 writes, two of which etcd has dropped.
data-dir: /var/lib/etcd
listen-client-urls: https://127.0.0.2:2379,https://127.0.0.1:2379
advertise-client-urls: https://127.0.0.2:2379
listen-peer-urls: https://127.0.0.2:2380
initial-advertise-peer-urls: https://127.0.0.2:2380
initial-cluster: node1=https://127.0.0.2:2380
initial-cluster-state: new
name: node1
client-transport-security:
  trusted-ca-file: /etc/kubernetes/pki/etcd/ca.crt
  cert-file: /etc/kubernetes/pki/etcd/server.crt
  key-file: /etc/kubernetes/pki/etcd/server.key
  client-cert-auth: true
peer-transport-security:
  trusted-ca-file: /etc/kubernetes/pki/etcd/ca.crt
  cert-file: /etc/kubernetes/pki/etcd/peer.crt
  key-file: /etc/kubernetes/pki/etcd/peer.key
  client-cert-auth: true
listen-metrics-urls: http://127.0.0.1:2381
heartbeat-interval: 500
election-timeout: 5000
snapshot-count: 10000
logger: zap
log-outputs: [stderr]
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
