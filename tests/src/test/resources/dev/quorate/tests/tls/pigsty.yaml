# The kinds of keys that Pigsty writes. Only the CA files demand certificates. The log goes to the file that the test reads.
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
peer-transport-security:
  trusted-ca-file: /etc/kubernetes/pki/etcd/ca.crt
  cert-file: /etc/kubernetes/pki/etcd/peer.crt
  key-file: /etc/kubernetes/pki/etcd/peer.key
initial-cluster-token: etcd
heartbeat-interval: 100
election-timeout: 1000
quota-backend-bytes: 17179869184
auto-compaction-mode: periodic
auto-compaction-retention: 24h
logger: zap
log-level: info
log-format: json
log-outputs: [log]
enable-log-rotation: true
log-rotation-config-json: '{"compress": true, "localtime": true, "maxage": 14, "maxbackups": 0, "maxsize": 100}'
