/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.KvMessages;
import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.message.MaintenanceMessages;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmResponse;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Replicated command: the content of a normal log entry. One variant per field of
 * {@code etcdserverpb.InternalRaftRequest}.
 */
@API(status = API.Status.INTERNAL)
public sealed interface Command<R>
        permits AuthCommand,
                Command.Range,
                Command.Put,
                Command.DeleteRange,
                Command.Txn,
                Command.Compaction,
                Command.LeaseGrant,
                Command.LeaseRevoke,
                Command.LeaseCheckpoint,
                Command.Alarm,
                Command.Authenticate,
                Command.ClusterVersionSet,
                Command.ClusterMemberAttrSet,
                Command.DowngradeInfoSet,
                Command.Unknown {
    /** Command that reads or changes keys. */
    sealed interface OnKeys {
        RequestOp request();
    }

    /** Response of commands without a response message. */
    enum NoResponse {
        /** The command was applied. */
        APPLIED
    }

    /** Returns the kind of this command. */
    CommandKind kind();

    /**
     * Returns the field number in {@code InternalRaftRequest}.
     *
     * @return the number; 0 if the entry contains no command
     */
    default int field() {
        return kind().field();
    }

    /**
     * Writes the fields of the message of this command.
     *
     * @param writer receives the fields
     */
    void writeTo(ProtoWriter writer);

    /**
     * Calls the method of the target for this command.
     *
     * @param context header of the request, and the write batch
     * @throws dev.quorate.api.error.EtcdException if the command fails; it has changed nothing then
     */
    R applyTo(CommandTarget target, CommandContext context);

    /** Reads a range at the revision of the entry. Only old versions of etcd replicate reads. */
    record Range(RangeRequest request) implements Command<RangeResponse>, OnKeys {
        @Override
        public CommandKind kind() {
            return CommandKind.RANGE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            KvMessages.write(writer, request);
        }

        @Override
        public RangeResponse applyTo(CommandTarget target, CommandContext context) {
            return target.range(request, context);
        }
    }

    /**
     * Stores a value.
     *
     * @param request key, value and options
     */
    record Put(PutRequest request) implements Command<PutResponse>, OnKeys {
        @Override
        public CommandKind kind() {
            return CommandKind.PUT;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            KvMessages.write(writer, request);
        }

        @Override
        public PutResponse applyTo(CommandTarget target, CommandContext context) {
            return target.put(request, context);
        }
    }

    /** Deletes a range. */
    record DeleteRange(DeleteRangeRequest request) implements Command<DeleteRangeResponse>, OnKeys {
        @Override
        public CommandKind kind() {
            return CommandKind.DELETE_RANGE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            KvMessages.write(writer, request);
        }

        @Override
        public DeleteRangeResponse applyTo(CommandTarget target, CommandContext context) {
            return target.deleteRange(request, context);
        }
    }

    /** Executes a transaction. */
    record Txn(TxnRequest request) implements Command<TxnResponse>, OnKeys {
        @Override
        public CommandKind kind() {
            return CommandKind.TXN;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            KvMessages.write(writer, request);
        }

        @Override
        public TxnResponse applyTo(CommandTarget target, CommandContext context) {
            return target.txn(request, context);
        }
    }

    /**
     * Compacts the history of keys.
     *
     * @param request the revision
     */
    record Compaction(CompactionRequest request) implements Command<CompactionResponse> {
        @Override
        public CommandKind kind() {
            return CommandKind.COMPACTION;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            KvMessages.write(writer, request);
        }

        @Override
        public CompactionResponse applyTo(CommandTarget target, CommandContext context) {
            return target.compact(request, context);
        }
    }

    /**
     * Grants a lease.
     *
     * @param request TTL and id; the proposer has already chosen the id
     */
    record LeaseGrant(LeaseGrantRequest request) implements Command<LeaseGrantResponse> {
        @Override
        public CommandKind kind() {
            return CommandKind.LEASE_GRANT;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            LeaseMessages.write(writer, request);
        }

        @Override
        public LeaseGrantResponse applyTo(CommandTarget target, CommandContext context) {
            return target.grantLease(request, context);
        }
    }

    /** Revokes a lease and deletes its keys. */
    record LeaseRevoke(long id) implements Command<LeaseRevokeResponse> {
        @Override
        public CommandKind kind() {
            return CommandKind.LEASE_REVOKE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.varint(1, id);
        }

        @Override
        public LeaseRevokeResponse applyTo(CommandTarget target, CommandContext context) {
            return target.revokeLease(id, context);
        }
    }

    /**
     * Stores the remaining TTL of leases, so that a new leader does not extend them to the full TTL.
     *
     * @param checkpoints one per lease
     */
    record LeaseCheckpoint(List<Checkpoint> checkpoints) implements Command<NoResponse> {
        /** Copies the list. */
        public LeaseCheckpoint {
            checkpoints = List.copyOf(checkpoints);
        }

        @Override
        public CommandKind kind() {
            return CommandKind.LEASE_CHECKPOINT;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            for (Checkpoint checkpoint : checkpoints) {
                int mark = writer.begin(1);
                writer.varint(1, checkpoint.leaseId()).varint(2, checkpoint.remainingTtlSeconds());
                writer.end(mark);
            }
        }

        @Override
        public NoResponse applyTo(CommandTarget target, CommandContext context) {
            target.checkpointLeases(this, context);
            return NoResponse.APPLIED;
        }
    }

    /** Remaining TTL of a lease. */
    record Checkpoint(long leaseId, long remainingTtlSeconds) {}

    /**
     * Activates, deactivates or lists alarms.
     *
     * @param request action, member and type
     */
    record Alarm(AlarmRequest request) implements Command<AlarmResponse> {
        @Override
        public CommandKind kind() {
            return CommandKind.ALARM;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            MaintenanceMessages.write(writer, request);
        }

        @Override
        public AlarmResponse applyTo(CommandTarget target, CommandContext context) {
            return target.alarm(request, context);
        }
    }

    /**
     * Logs a user in.
     *
     * @param password the plain password, sent by members before etcd 3.5; otherwise empty
     * @param simpleToken random part of the token, so that all members create the same one
     */
    record Authenticate(Bytes name, Bytes password, Bytes simpleToken) implements Command<AuthenticateResponse> {
        @Override
        public CommandKind kind() {
            return CommandKind.AUTHENTICATE;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bytes(1, name).bytes(2, password).bytes(3, simpleToken);
        }

        @Override
        public AuthenticateResponse applyTo(CommandTarget target, CommandContext context) {
            return target.authenticate(this, context);
        }

        /** Omits the content, which must not be logged. */
        @Override
        public String toString() {
            return "Authenticate";
        }
    }

    /**
     * Sets the cluster version.
     *
     * @param version the version, for example {@code 3.7.0}
     */
    record ClusterVersionSet(String version) implements Command<NoResponse> {
        @Override
        public CommandKind kind() {
            return CommandKind.CLUSTER_VERSION_SET;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.string(1, version);
        }

        @Override
        public NoResponse applyTo(CommandTarget target, CommandContext context) {
            target.setClusterVersion(this, context);
            return NoResponse.APPLIED;
        }
    }

    /**
     * Sets name and client URLs of a member.
     *
     * @param memberId the member id, unsigned
     * @param clientUrls its advertised client URLs
     */
    record ClusterMemberAttrSet(long memberId, String name, List<String> clientUrls) implements Command<NoResponse> {
        /** Copies the list. */
        public ClusterMemberAttrSet {
            clientUrls = List.copyOf(clientUrls);
        }

        @Override
        public CommandKind kind() {
            return CommandKind.CLUSTER_MEMBER_ATTR_SET;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.varint(1, memberId);
            int mark = writer.begin(2);
            writer.string(1, name);
            for (String url : clientUrls) {
                writer.stringAlways(2, url);
            }
            writer.end(mark);
        }

        @Override
        public NoResponse applyTo(CommandTarget target, CommandContext context) {
            target.setMemberAttributes(this, context);
            return NoResponse.APPLIED;
        }
    }

    /**
     * Enables or cancels a downgrade of the cluster.
     *
     * @param enabled true to enable, false to cancel
     */
    record DowngradeInfoSet(boolean enabled, String version) implements Command<NoResponse> {
        @Override
        public CommandKind kind() {
            return CommandKind.DOWNGRADE_INFO_SET;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.bool(1, enabled).string(2, version);
        }

        @Override
        public NoResponse applyTo(CommandTarget target, CommandContext context) {
            target.setDowngrade(this, context);
            return NoResponse.APPLIED;
        }
    }

    /**
     * Command of a later version, not decoded.
     *
     * @param field number of its field in {@code InternalRaftRequest}; 0 if the entry contains no command
     */
    record Unknown(int field, Bytes message) implements Command<NoResponse> {
        /** Omits the content, which must not be logged. */
        @Override
        public String toString() {
            return "Unknown[field=" + field + "]";
        }

        @Override
        public CommandKind kind() {
            return CommandKind.UNKNOWN;
        }

        @Override
        public void writeTo(ProtoWriter writer) {
            writer.rawBytes(message);
        }

        @Override
        public NoResponse applyTo(CommandTarget target, CommandContext context) {
            target.unknown(this, context);
            return NoResponse.APPLIED;
        }
    }
}
