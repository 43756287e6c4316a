/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import dev.quorate.wire.etcdserverpb.RpcProto;
import dev.quorate.wire.rpc.Rpc;
import dev.quorate.wire.rpc.RpcTable;
import dev.quorate.wire.v3electionpb.V3ElectionProto;
import dev.quorate.wire.v3lockpb.V3LockProto;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * RPC that is served at a path.
 *
 * @param rpc the RPC
 * @param request type of its request
 * @param response type of its response
 */
record GatewayMethod(Rpc rpc, Descriptor request, Descriptor response) {
    private static final List<FileDescriptor> FILES =
            List.of(RpcProto.getDescriptor(), V3LockProto.getDescriptor(), V3ElectionProto.getDescriptor());

    /** RPCs and their paths below {@code /v3/}. etcd has all of them except the second one. */
    private static final String PATHS = """
        etcdserverpb.KV/Range kv/range
        etcdserverpb.KV/RangeStream kv/rangestream
        etcdserverpb.KV/Put kv/put
        etcdserverpb.KV/DeleteRange kv/deleterange
        etcdserverpb.KV/Txn kv/txn
        etcdserverpb.KV/Compact kv/compaction
        etcdserverpb.Watch/Watch watch
        etcdserverpb.Lease/LeaseGrant lease/grant
        etcdserverpb.Lease/LeaseRevoke lease/revoke kv/lease/revoke
        etcdserverpb.Lease/LeaseKeepAlive lease/keepalive
        etcdserverpb.Lease/LeaseTimeToLive lease/timetolive kv/lease/timetolive
        etcdserverpb.Lease/LeaseLeases lease/leases kv/lease/leases
        etcdserverpb.Cluster/MemberAdd cluster/member/add
        etcdserverpb.Cluster/MemberRemove cluster/member/remove
        etcdserverpb.Cluster/MemberUpdate cluster/member/update
        etcdserverpb.Cluster/MemberList cluster/member/list
        etcdserverpb.Cluster/MemberPromote cluster/member/promote
        etcdserverpb.Maintenance/Alarm maintenance/alarm
        etcdserverpb.Maintenance/Status maintenance/status
        etcdserverpb.Maintenance/Defragment maintenance/defragment
        etcdserverpb.Maintenance/Hash maintenance/hash
        etcdserverpb.Maintenance/HashKV maintenance/hashkv
        etcdserverpb.Maintenance/Snapshot maintenance/snapshot
        etcdserverpb.Maintenance/MoveLeader maintenance/transfer-leadership
        etcdserverpb.Maintenance/Downgrade maintenance/downgrade
        etcdserverpb.Auth/AuthEnable auth/enable
        etcdserverpb.Auth/AuthDisable auth/disable
        etcdserverpb.Auth/AuthStatus auth/status
        etcdserverpb.Auth/Authenticate auth/authenticate
        etcdserverpb.Auth/UserAdd auth/user/add
        etcdserverpb.Auth/UserGet auth/user/get
        etcdserverpb.Auth/UserList auth/user/list
        etcdserverpb.Auth/UserDelete auth/user/delete
        etcdserverpb.Auth/UserChangePassword auth/user/changepw
        etcdserverpb.Auth/UserGrantRole auth/user/grant
        etcdserverpb.Auth/UserRevokeRole auth/user/revoke
        etcdserverpb.Auth/RoleAdd auth/role/add
        etcdserverpb.Auth/RoleGet auth/role/get
        etcdserverpb.Auth/RoleList auth/role/list
        etcdserverpb.Auth/RoleDelete auth/role/delete
        etcdserverpb.Auth/RoleGrantPermission auth/role/grant
        etcdserverpb.Auth/RoleRevokePermission auth/role/revoke
        v3lockpb.Lock/Lock lock/lock
        v3lockpb.Lock/Unlock lock/unlock
        v3electionpb.Election/Campaign election/campaign
        v3electionpb.Election/Proclaim election/proclaim
        v3electionpb.Election/Leader election/leader
        v3electionpb.Election/Observe election/observe
        v3electionpb.Election/Resign election/resign
        """;

    /** Returns the methods by path. */
    static Map<String, GatewayMethod> byPath() {
        Map<String, GatewayMethod> methods = new HashMap<>();
        for (String line : PATHS.lines().toList()) {
            String[] words = line.split(" ");
            GatewayMethod method = of(words[0]);
            for (int i = 1; i < words.length; i++) {
                methods.put("/v3/" + words[i], method);
            }
        }
        return Map.copyOf(methods);
    }

    private static GatewayMethod of(String name) {
        Rpc rpc = RpcTable.ALL.stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown RPC " + name));
        int slash = name.indexOf('/');
        for (FileDescriptor file : FILES) {
            for (ServiceDescriptor service : file.getServices()) {
                MethodDescriptor method = service.getFullName().equals(name.substring(0, slash))
                        ? service.findMethodByName(name.substring(slash + 1))
                        : null;
                if (method != null) {
                    return new GatewayMethod(rpc, method.getInputType(), method.getOutputType());
                }
            }
        }
        throw new IllegalArgumentException("no .proto file declares " + name);
    }
}
