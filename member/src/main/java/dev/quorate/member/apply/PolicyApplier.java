/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.alarm.AlarmStore;
import dev.quorate.alarm.Quota;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.AlarmType;
import dev.quorate.member.replication.AppliedWithFailureException;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandKind;
import dev.quorate.schema.CommandStage;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Enforces alarms and the storage quota.
 *
 * <p>While an alarm is active, the commands that it covers fail. A command that exceeds the quota of this member is
 * applied nevertheless: other members may have room for it, and all members must keep the same state. Only the client
 * that sent the request to this member receives an error, after the alarm {@code NOSPACE} is active. It receives none
 * if the alarm has to wait ({@link SpaceAlarm#exceededByEntry}), because the store may not be full.
 *
 * <p>Confined to the apply thread. Source: etcd v3.7.1, {@code server/etcdserver/apply/corrupt.go}, {@code capped.go},
 * {@code quota.go}.
 */
record PolicyApplier(
        CommandStage next, AlarmStore alarms, Quota quota, LongFunction<@Nullable CompletableFuture<?>> activateNoSpace)
        implements CommandStage {
    @Override
    public <R> R apply(Command<R> command, CommandContext context) {
        if (needsIntactData(command.kind()) && alarms.isActive(AlarmType.CORRUPT)) {
            throw EtcdError.CORRUPT.exception();
        }
        long costBytes = Quota.costOf(command);
        if (costBytes > 0 && alarms.isActive(AlarmType.NOSPACE)) {
            throw EtcdError.NO_SPACE.exception().refused("the alarm NOSPACE is active");
        }
        boolean fits = quota.admits(costBytes);
        R response = next.apply(command, context);
        CompletableFuture<?> activation = fits ? null : activateNoSpace.apply(costBytes);
        if (activation != null) {
            throw new AppliedWithFailureException(activation, EtcdError.NO_SPACE.exception());
        }
        return response;
    }

    private static boolean needsIntactData(CommandKind kind) {
        return switch (kind) {
            case RANGE, PUT, DELETE_RANGE, TXN, COMPACTION, LEASE_GRANT, LEASE_REVOKE -> true;
            case ALARM, LEASE_CHECKPOINT, AUTHENTICATE, AUTH_QUERY, UNKNOWN -> false;
            case CLUSTER_VERSION_SET, CLUSTER_MEMBER_ATTR_SET, DOWNGRADE_INFO_SET -> false;
            case AUTH_ENABLE, AUTH_DISABLE, AUTH_USER_ADD, AUTH_USER_DELETE, AUTH_USER_CHANGE_PASSWORD -> false;
            case AUTH_USER_GRANT_ROLE, AUTH_USER_REVOKE_ROLE, AUTH_ROLE_ADD, AUTH_ROLE_DELETE -> false;
            case AUTH_ROLE_GRANT_PERMISSION, AUTH_ROLE_REVOKE_PERMISSION -> false;
        };
    }
}
