# Runs the commands of etcdctl through a proxy. Each line is a step, as in walkthrough.sh.

etcdctl put foo bar
etcdctl get foo -w json
etcdctl get foo --consistency=s -w json
etcdctl put foo bar2 --prev-kv -w json
etcdctl get foo --consistency=s
for i in 1 2 3; do etcdctl put range/$i $i; done
etcdctl get range/ --prefix -w json
etcdctl get range/ --prefix --consistency=s
etcdctl del range/2 --prev-kv
etcdctl get range/ --prefix --consistency=s
etcdctl get range/2 --from-key --keys-only
etcdctl get range/ --prefix --stream
etcdctl put "" x
etcdctl get foo --rev=1000
txn 'value("foo") = "bar2"' '' 'put range/1 changed' 'get range/1' '' 'put foo no' ''
etcdctl get range/1 --consistency=s

# Watches of the past and of the present, alone and shared.
lines 6 etcdctl watch range/ --prefix --rev=4
lines 1 etcdctl watch range/ --prefix --rev=4 --prev-kv -w json
(until [ -s watch.out ]; do sleep 0.02; done; etcdctl put range/9 live) > put.out & seen=watch.out lines 18 etcdctl watch range/ --prefix --rev=4; wait; cat put.out
lines 1 etcdctl watch b a

# Leases, locks and elections.
etcdctl lease grant 100 | tee grant.out; lease=$(cut -d' ' -f2 grant.out)
etcdctl put leased x --lease=$lease
etcdctl lease timetolive $lease --keys
etcdctl lease keep-alive --once $lease
etcdctl lease list
etcdctl lease revoke $lease
etcdctl lease revoke $lease
etcdctl get leased
etcdctl lock mine echo held
lines 2 etcdctl elect chief me

# Members and maintenance.
etcdctl endpoint health
etcdctl alarm list
etcdctl member remove 1
etcdctl snapshot save copy.db &> /dev/null && etcdutl snapshot status copy.db | cut -d, -f2,3
etcdctl compaction 5
etcdctl get foo --rev=3 --consistency=s
lines 1 etcdctl watch foo --rev=3

# Users: the proxy passes tokens on.
etcdctl user add root:123
etcdctl user grant-role root root
etcdctl user add ann:secret
etcdctl role add reader
etcdctl role grant-permission reader read range/ --prefix
etcdctl user grant-role ann reader
etcdctl auth enable
etcdctl --user=ann:secret get range/1
etcdctl --user=ann:secret put range/1 denied
etcdctl --user=ann:wrong get range/1
lines 3 etcdctl --user=ann:secret watch range/1 --rev=8
lines 1 etcdctl --user=ann:secret watch foo
etcdctl --user=root:123 auth disable
