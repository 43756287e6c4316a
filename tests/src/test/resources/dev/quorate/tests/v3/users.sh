# Manages users, roles and permissions with etcdctl, and accesses keys with right and wrong users. Each line is a step, as
# in walkthrough.sh.

# The walkthrough of etcd's documentation.
etcdctl auth status
etcdctl role add root
etcdctl role grant-permission root readwrite foo
etcdctl role get root
echo 123 | etcdctl user add root --interactive=false
etcdctl user grant-role root root
etcdctl user get root
etcdctl auth enable
etcdctl --user=root:123 put foo bar
etcdctl get foo
etcdctl --user=root:123 get foo
etcdctl --user=root:1234 get foo
etcdctl --user=root:123 auth status
etcdctl auth status
etcdctl --user=root:123 auth status -w json
etcdctl --user=root:123 auth enable
etcdctl auth disable
etcdctl --user=root:123 auth disable
etcdctl --user=root:123 get foo
etcdctl auth disable
etcdctl auth status -w fields

# Users, while authentication is disabled.
etcdctl user list
etcdctl user add ann:secret
etcdctl user add ann:other
etcdctl user add bob --new-user-password=secret
echo | etcdctl user add empty --interactive=false
etcdctl user add machine --no-password
etcdctl user add ""
etcdctl user add :secret
etcdctl user add
etcdctl user add "$(printf 'x%.0s' {1..72}):x"
etcdctl user add "long:$(printf 'x%.0s' {1..72})"
etcdctl user add "longer:$(printf 'x%.0s' {1..73})"
etcdctl user add jürgen:pässword
etcdctl user list
etcdctl user list -w json
etcdctl user get ann
etcdctl user get ann -w json
etcdctl user get nobody
etcdctl user get ""
etcdctl user delete empty
etcdctl user delete empty
echo changed | etcdctl user passwd bob --interactive=false
echo changed | etcdctl user passwd nobody --interactive=false
echo changed | etcdctl user passwd machine --interactive=false
printf '' | etcdctl user passwd jürgen --interactive=false

# Roles and permissions.
etcdctl role list
etcdctl role add reader
etcdctl role add reader
etcdctl role add writer -w json
etcdctl role add ""
etcdctl role get reader
etcdctl role get nothing
etcdctl role grant-permission reader read app/ --prefix
etcdctl role grant-permission reader read app/ --prefix -w json
etcdctl role grant-permission reader read z --from-key
etcdctl role grant-permission reader read b c
etcdctl role grant-permission reader read c d
etcdctl role grant-permission reader read single
etcdctl role grant-permission reader write single
etcdctl role grant-permission reader neither single
etcdctl role grant-permission reader read c b
etcdctl role grant-permission reader read ""
etcdctl role grant-permission reader read "" --prefix
etcdctl role grant-permission nothing read a
etcdctl role grant-permission writer write app/ --prefix
etcdctl role grant-permission writer readwrite shared
etcdctl role get reader
etcdctl role get reader -w json
etcdctl role get reader -w fields
etcdctl role get writer
etcdctl role revoke-permission reader single
etcdctl role revoke-permission reader single
etcdctl role revoke-permission reader app/
etcdctl role revoke-permission reader "" --prefix
etcdctl role revoke-permission nothing a
etcdctl role get reader
etcdctl role list -w json
etcdctl user grant-role ann reader
etcdctl user grant-role ann reader
etcdctl user grant-role ann nothing
etcdctl user grant-role nobody reader
etcdctl user grant-role bob writer
etcdctl user grant-role bob reader
etcdctl user revoke-role bob reader
etcdctl user revoke-role bob reader
etcdctl user revoke-role nobody reader
etcdctl user get ann -w fields
etcdctl user get ann --detail
etcdctl put app/1 one
etcdctl put app/2 two
etcdctl put other x
etcdctl put shared s
etcdctl put b 1
etcdctl put c 2
etcdctl put zebra 3

# Keys, with authentication.
etcdctl --user=ann:secret get app/1
etcdctl auth enable
etcdctl put app/1 x
etcdctl get app/1
etcdctl --user=ann:secret get app/1
etcdctl --user=ann --password=secret get app/1
etcdctl --user=ann:wrong get app/1
etcdctl --user=nobody:secret get app/1
etcdctl --user=machine:secret get app/1
etcdctl --user=machine: get app/1
etcdctl --user=:secret get app/1
etcdctl --user=ann:secret get app/ --prefix
etcdctl --user=ann:secret get app/ --prefix --consistency=s
etcdctl --user=ann:secret get other
etcdctl --user=ann:secret get other --consistency=s
etcdctl --user=ann:secret get "" --prefix
etcdctl --user=ann:secret get b d
etcdctl --user=ann:secret get b e
etcdctl --user=ann:secret get z --from-key
etcdctl --user=ann:secret get y --from-key
etcdctl --user=ann:secret get y x
etcdctl --user=ann:secret get ""
etcdctl --user=ann:secret put app/1 x
etcdctl --user=bob:changed put app/1 uno
etcdctl --user=bob:changed put app/1 uno --prev-kv
etcdctl --user=bob:changed put app/1 --ignore-value
etcdctl --user=bob:changed put shared t --prev-kv
etcdctl --user=bob:changed get app/1
etcdctl --user=bob:changed get shared
etcdctl --user=bob:changed del other
etcdctl --user=bob:changed del app/2
etcdctl --user=bob:changed del app/ --prefix --prev-kv
etcdctl --user=bob:changed del "" --prefix
etcdctl --user=bob:changed put ""
etcdctl --user=bob:secret put app/1 x
printf 'value("shared") = "t"\n\nput shared u\n\nget shared\n\n' | etcdctl --user=bob:changed txn
printf 'value("other") = "x"\n\nput shared u\n\nget shared\n\n' | etcdctl --user=bob:changed txn
printf '\nput shared u\n\nget other\n\n' | etcdctl --user=bob:changed txn
printf '\nget shared\n\nget other\n\n' | etcdctl --user=bob:changed txn
printf '\nget shared\n\n\n' | etcdctl --user=bob:changed txn
printf '\nget shared\n\n\n' | etcdctl txn
lines 1 etcdctl --user=ann:secret watch other
lines 1 etcdctl --user=ann:secret watch single --from-key
lines 1 etcdctl watch app/1
lines 3 etcdctl --user=ann:secret watch app/ --prefix --rev=2

# Leases belong to nobody; their keys decide.
etcdctl --user=root:123 endpoint hashkv
etcdctl --user=root:123 lease grant 100 | tee grant.out; lease=$(cut -d' ' -f2 grant.out)
etcdctl lease grant 100
etcdctl --user=machine:x lease grant 100
etcdctl --user=root:123 put other leased --lease=$lease
etcdctl --user=bob:changed put shared leased --lease=$lease
etcdctl --user=bob:changed lease revoke $lease
etcdctl --user=bob:changed lease keep-alive $lease --once
etcdctl --user=bob:changed lease timetolive $lease
etcdctl --user=bob:changed lease timetolive $lease --keys
etcdctl --user=bob:changed lease list
etcdctl lease list
etcdctl lease timetolive $lease
etcdctl lease keep-alive $lease --once
etcdctl lease revoke $lease
etcdctl --user=root:123 lease keep-alive $lease --once
etcdctl --user=root:123 lease timetolive $lease --keys
etcdctl --user=root:123 lease list
etcdctl --user=root:123 lease revoke $lease
etcdctl --user=bob:changed lease list
etcdctl --user=bob:changed lease grant 100 | tee grant.out; own=$(cut -d' ' -f2 grant.out)
etcdctl --user=bob:changed put app/9 leased --lease=$own
etcdctl --user=ann:secret lease timetolive $own --keys
etcdctl --user=ann:secret lease revoke $own
etcdctl --user=bob:changed lease revoke $own

# Maintenance, membership, locks and elections.
etcdctl --user=ann:secret compaction 3
etcdctl compaction 3
etcdctl --user=root:123 compaction 3
etcdctl --user=ann:secret alarm list
etcdctl alarm list
etcdctl --user=ann:secret alarm disarm
etcdctl alarm disarm
etcdctl --user=root:123 alarm disarm
etcdctl --user=ann:secret defrag
etcdctl defrag
etcdctl --user=ann:secret endpoint hashkv
etcdctl endpoint hashkv
etcdctl --user=ann:secret endpoint status | cut -d, -f1-4
etcdctl endpoint status
etcdctl endpoint health
etcdctl --user=ann:secret endpoint health
etcdctl --user=ann:secret snapshot save denied.db
etcdctl snapshot save denied.db
etcdctl --user=ann:secret move-leader 1
etcdctl move-leader 1
etcdctl --user=ann:secret downgrade validate 3.6
etcdctl --user=ann:secret member list
etcdctl member list
etcdctl --user=ann:secret member add new --peer-urls=http://127.0.0.1:1
etcdctl member add new --peer-urls=http://127.0.0.1:1
etcdctl --user=ann:secret member remove 1
etcdctl --user=ann:secret member update 1 --peer-urls=http://127.0.0.1:1
etcdctl --user=ann:secret member promote 1
etcdctl --user=ann:secret lock app/lock true
etcdctl lock app/lock true
etcdctl --user=root:123 lock app/lock echo locked
etcdctl --user=ann:secret elect app/election value

# Users and roles, with authentication.
etcdctl user list
etcdctl --user=ann:secret user list
etcdctl --user=ann:secret user get ann
etcdctl --user=ann:secret user get bob
etcdctl --user=ann:secret user get nobody
etcdctl --user=ann:secret role get reader
etcdctl --user=ann:secret role get writer
etcdctl --user=ann:secret role list
etcdctl --user=ann:secret user add carl:secret
etcdctl --user=ann:secret user delete bob
echo new | etcdctl --user=ann:secret user passwd ann --interactive=false
etcdctl --user=ann:secret role add new
etcdctl --user=ann:secret role grant-permission reader read other
etcdctl --user=ann:secret user grant-role ann root
etcdctl --user=ann:secret auth disable
etcdctl auth enable
etcdctl --user=root:123 user delete root
etcdctl --user=root:123 user revoke-role root root
etcdctl --user=root:123 role delete root
etcdctl --user=root:123 role delete reader
etcdctl --user=root:123 role delete reader
etcdctl --user=root:123 user get ann
etcdctl --user=ann:secret get app/1
etcdctl --user=root:123 user grant-role ann root
etcdctl --user=ann:secret get other
etcdctl --user=ann:secret user add carl:secret
etcdctl --user=root:123 user delete ann
etcdctl --user=ann:secret get other
etcdctl --user=root:123 user list
etcdctl --user=root:123 role list
etcdctl --user=root:123 auth status
etcdctl --user=root:123 auth disable
etcdctl role delete root
etcdctl user delete root
etcdctl auth enable
etcdctl auth status
