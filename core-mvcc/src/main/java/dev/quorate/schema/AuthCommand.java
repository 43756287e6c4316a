/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.AuthMessages;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.storage.WriteBatch;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Command that changes or reads users, roles and permissions. Names are UTF-8 bytes, because etcd stores, sorts and
 * compares them as such.
 *
 * <p>Source: etcd v3.7.1, {@code api/etcdserverpb/raft_internal.proto}, fields 1000 to 1204.
 */
@API(status = API.Status.INTERNAL)
public sealed interface AuthCommand extends Command<ResponseHeader> {
    /**
     * Calls the method of the target for this command.
     *
     * @param target users and roles to change
     * @param batch receives the changed rows
     * @throws dev.quorate.api.error.EtcdException if the command fails; it has changed nothing then
     */
    void applyTo(Target target, WriteBatch batch);

    @Override
    default ResponseHeader applyTo(CommandTarget target, CommandContext context) {
        return target.changeAuth(this, context);
    }

    /** One method per command, so that a new command does not compile until every target handles it. */
    interface Target {
        /** Enables authentication. */
        void enable(WriteBatch batch);

        /** Disables authentication. */
        void disable(WriteBatch batch);

        /** Adds a user. */
        void add(UserAdd command, WriteBatch batch);

        /** Deletes a user. */
        void delete(UserDelete command, WriteBatch batch);

        /** Changes a password. */
        void changePassword(UserChangePassword command, WriteBatch batch);

        /** Grants a role to a user. */
        void grantRole(UserGrantRole command, WriteBatch batch);

        /** Revokes a role from a user. */
        void revokeRole(UserRevokeRole command, WriteBatch batch);

        /** Adds a role. */
        void add(RoleAdd command, WriteBatch batch);

        /** Deletes a role, and revokes it from all users. */
        void delete(RoleDelete command, WriteBatch batch);

        /** Grants a permission to a role. */
        void grantPermission(RoleGrantPermission command, WriteBatch batch);

        /** Revokes a permission from a role. */
        void revokePermission(RoleRevokePermission command, WriteBatch batch);
    }

    /** Enables authentication. */
    record Enable() implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_ENABLE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {}

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.enable(batch);
        }
    }

    /** Disables authentication. */
    record Disable() implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_DISABLE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {}

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.disable(batch);
        }
    }

    /**
     * Adds a user.
     *
     * @param password the plain password, sent by members before etcd 3.5; otherwise empty
     * @param options an encoded {@code authpb.UserAddOptions}; null if the request has none
     * @param hashedPassword the bcrypt hash in Base64
     */
    record UserAdd(Bytes name, Bytes password, @Nullable Bytes options, Bytes hashedPassword) implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_USER_ADD;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, name).bytes(2, password);
            Bytes presentOptions = options;
            if (presentOptions != null) {
                writer.bytesAlways(3, presentOptions);
            }
            writer.bytes(4, hashedPassword);
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.add(this, batch);
        }

        /** Omits the content, which must not be logged. */
        @Override
        public String toString() {
            return "UserAdd";
        }
    }

    /** Deletes a user. */
    record UserDelete(Bytes name) implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_USER_DELETE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, name);
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.delete(this, batch);
        }
    }

    /**
     * Changes a password.
     *
     * @param password the plain password, sent by members before etcd 3.5; otherwise empty
     * @param hashedPassword the bcrypt hash in Base64
     */
    record UserChangePassword(Bytes name, Bytes password, Bytes hashedPassword) implements AuthCommand {
        /** Returns whether the Base64 has a line break, which etcd skips and every release of Quorate refuses. */
        public boolean hasLineBreak() {
            return hashedPassword.toUtf8().chars().anyMatch(c -> c == '\r' || c == '\n');
        }

        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_USER_CHANGE_PASSWORD;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, name).bytes(2, password).bytes(3, hashedPassword);
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.changePassword(this, batch);
        }

        /** Omits the content, which must not be logged. */
        @Override
        public String toString() {
            return "UserChangePassword";
        }
    }

    /** Grants a role to a user. */
    record UserGrantRole(Bytes user, Bytes role) implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_USER_GRANT_ROLE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, user).bytes(2, role);
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.grantRole(this, batch);
        }
    }

    /** Revokes a role from a user. */
    record UserRevokeRole(Bytes user, Bytes role) implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_USER_REVOKE_ROLE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, user).bytes(2, role);
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.revokeRole(this, batch);
        }
    }

    /** Adds a role. */
    record RoleAdd(Bytes name) implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_ROLE_ADD;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, name);
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.add(this, batch);
        }
    }

    /** Deletes a role. */
    record RoleDelete(Bytes name) implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_ROLE_DELETE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, name);
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.delete(this, batch);
        }
    }

    /**
     * Grants a permission to a role.
     *
     * @param permission the permission; null if the request has none
     */
    record RoleGrantPermission(Bytes role, @Nullable Permission permission) implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_ROLE_GRANT_PERMISSION;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, role);
            Permission granted = permission;
            if (granted != null) {
                AuthMessages.write(writer, 2, granted);
            }
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.grantPermission(this, batch);
        }
    }

    /**
     * Revokes a permission from a role.
     *
     * @param key first key of the range
     * @param end end of the range, exactly as it was granted
     */
    record RoleRevokePermission(Bytes role, Bytes key, Bytes end) implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_ROLE_REVOKE_PERMISSION;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, role).bytes(2, key).bytes(3, end);
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {
            target.revokePermission(this, batch);
        }
    }

    /**
     * Request that etcd replicates although it changes nothing: the authentication status, or a query for users and
     * roles.
     *
     * @param field number of its field in {@code InternalRaftRequest}
     */
    record Query(int field, Bytes message) implements AuthCommand {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTH_QUERY;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.rawBytes(message);
        }

        @Override
        public void applyTo(Target target, WriteBatch batch) {}
    }
}
