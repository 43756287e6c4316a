/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import java.util.Arrays;
import org.apiguardian.api.API;

/**
 * Kind of a command, with its field number in {@code etcdserverpb.InternalRaftRequest} and its name in etcd's metrics.
 *
 * <p>Source: etcd v3.7.1, {@code api/etcdserverpb/raft_internal.proto} and
 * {@code server/etcdserver/apply/uber_apply.go}.
 */
@API(status = API.Status.INTERNAL)
public enum CommandKind {
    RANGE(3, "Range"),
    PUT(4, "Put"),
    DELETE_RANGE(5, "DeleteRange"),
    TXN(6, "Txn"),
    COMPACTION(7, "Compaction"),
    LEASE_GRANT(8, "LeaseGrant"),
    LEASE_REVOKE(9, "LeaseRevoke"),
    ALARM(10, "Alarm"),
    LEASE_CHECKPOINT(11, "LeaseCheckpoint"),
    AUTH_ENABLE(1000, "AuthEnable"),
    AUTH_DISABLE(1011, "AuthDisable"),
    AUTHENTICATE(1012, "Authenticate"),
    AUTH_USER_ADD(1100, "AuthUserAdd"),
    AUTH_USER_DELETE(1101, "AuthUserDelete"),
    AUTH_USER_CHANGE_PASSWORD(1103, "AuthUserChangePassword"),
    AUTH_USER_GRANT_ROLE(1104, "AuthUserGrantRole"),
    AUTH_USER_REVOKE_ROLE(1105, "AuthUserRevokeRole"),
    AUTH_ROLE_ADD(1200, "AuthRoleAdd"),
    AUTH_ROLE_DELETE(1201, "AuthRoleDelete"),
    AUTH_ROLE_GRANT_PERMISSION(1203, "AuthRoleGrantPermission"),
    AUTH_ROLE_REVOKE_PERMISSION(1204, "AuthRoleRevokePermission"),
    /** Authentication request that changes no row. Several fields have this kind. */
    AUTH_QUERY(0, "AuthQuery"),
    CLUSTER_VERSION_SET(1300, "ClusterVersionSet"),
    CLUSTER_MEMBER_ATTR_SET(1301, "ClusterMemberAttrSet"),
    DOWNGRADE_INFO_SET(1302, "DowngradeInfoSet"),
    /** Command of a later version, whose field number is unknown. */
    UNKNOWN(0, "unknown");

    private static final int[] QUERY_FIELDS = {1013, 1102, 1106, 1107, 1202};
    private static final CommandKind[] BY_FIELD = new CommandKind[1400];

    static {
        Arrays.fill(BY_FIELD, UNKNOWN);
        for (CommandKind kind : values()) {
            if (kind.field != 0) {
                BY_FIELD[kind.field] = kind;
            }
        }
        for (int field : QUERY_FIELDS) {
            BY_FIELD[field] = AUTH_QUERY;
        }
    }

    private final int field;
    private final String label;

    CommandKind(int field, String label) {
        this.field = field;
        this.label = label;
    }

    /** Returns the kind of the command in a field of {@code InternalRaftRequest}. */
    static CommandKind ofField(int field) {
        return field < BY_FIELD.length ? BY_FIELD[field] : UNKNOWN;
    }

    int field() {
        return field;
    }

    /**
     * Returns the name in metrics.
     *
     * @return the value of the label {@code op}
     */
    public String label() {
        return label;
    }
}
