/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.auth.AuthState;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.Identity;
import dev.quorate.auth.RequestRules;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandKind;
import dev.quorate.schema.CommandStage;

/**
 * Rejects commands whose user lacks the permission. Permissions may change between proposal and apply, so they are
 * checked when the command is applied. All members reject the same commands.
 *
 * <p>Confined to the apply thread. Source: etcd v3.7.1, {@code server/etcdserver/apply/auth.go}.
 */
record AuthApplier(CommandStage next, AuthStore auth, RequestRules rules) implements CommandStage {
    @Override
    public <R> R apply(Command<R> command, CommandContext context) {
        AuthState state = auth.state();
        if (state.enabled() && !isPermittedToAll(command.kind())) {
            Identity caller = Identity.of(context.header());
            if (command instanceof Command.OnKeys keys) {
                rules.require(state, caller, keys.request());
            } else if (command instanceof Command.LeaseRevoke revoke) {
                rules.requireKeysOf(state, caller, revoke.id());
            } else {
                state.requireAdmin(caller);
            }
        }
        return next.apply(command, context);
    }

    /** Members propose these commands themselves, or have checked the caller. A new kind fails to compile here. */
    private static boolean isPermittedToAll(CommandKind kind) {
        return switch (kind) {
            case COMPACTION, LEASE_GRANT, LEASE_CHECKPOINT, ALARM, AUTHENTICATE, AUTH_QUERY, UNKNOWN -> true;
            case CLUSTER_VERSION_SET, CLUSTER_MEMBER_ATTR_SET, DOWNGRADE_INFO_SET -> true;
            case RANGE, PUT, DELETE_RANGE, TXN, LEASE_REVOKE -> false;
            case AUTH_ENABLE, AUTH_DISABLE, AUTH_USER_ADD, AUTH_USER_DELETE, AUTH_USER_CHANGE_PASSWORD -> false;
            case AUTH_USER_GRANT_ROLE, AUTH_USER_REVOKE_ROLE, AUTH_ROLE_ADD, AUTH_ROLE_DELETE -> false;
            case AUTH_ROLE_GRANT_PERMISSION, AUTH_ROLE_REVOKE_PERMISSION -> false;
        };
    }
}
