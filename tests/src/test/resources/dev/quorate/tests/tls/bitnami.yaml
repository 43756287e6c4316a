# A file that a user mounts into Bitnami's image, which still exports the variables of bitnami.env.
data-dir: /var/lib/etcd/
listen-client-urls: http://127.0.0.1:2379
advertise-client-urls: http://127.0.0.1:2379
listen-peer-urls: http://127.0.0.1:2380
max-txn-ops: 256
