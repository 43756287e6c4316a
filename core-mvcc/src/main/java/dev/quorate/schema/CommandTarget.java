/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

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
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import org.apiguardian.api.API;

/**
 * Applies replicated commands. There is one method per kind, so that a new command does not compile until it is
 * handled.
 *
 * <p>If a method throws {@link dev.quorate.api.error.EtcdException}, the command has failed and has changed nothing.
 * All methods are confined to the apply thread.
 */
@API(status = API.Status.INTERNAL)
public interface CommandTarget extends CommandStage {
    @Override
    default <R> R apply(Command<R> command, CommandContext context) {
        return command.applyTo(this, context);
    }

    /** Reads a range at the revision of the entry. */
    RangeResponse range(RangeRequest request, CommandContext context);

    /** Stores a value. */
    PutResponse put(PutRequest request, CommandContext context);

    /** Deletes a range. */
    DeleteRangeResponse deleteRange(DeleteRangeRequest request, CommandContext context);

    /** Executes a transaction. */
    TxnResponse txn(TxnRequest request, CommandContext context);

    /** Compacts the history of keys. */
    CompactionResponse compact(CompactionRequest request, CommandContext context);

    /** Grants a lease whose id is already chosen. */
    LeaseGrantResponse grantLease(LeaseGrantRequest request, CommandContext context);

    /** Revokes a lease and deletes its keys. */
    LeaseRevokeResponse revokeLease(long leaseId, CommandContext context);

    /** Stores the remaining TTL of leases. */
    void checkpointLeases(Command.LeaseCheckpoint command, CommandContext context);

    /** Activates, deactivates or lists alarms. */
    AlarmResponse alarm(AlarmRequest request, CommandContext context);

    /** Sets the cluster version. */
    void setClusterVersion(Command.ClusterVersionSet command, CommandContext context);

    /** Sets name and client URLs of a member. */
    void setMemberAttributes(Command.ClusterMemberAttrSet command, CommandContext context);

    /** Enables or cancels a downgrade of the cluster. */
    void setDowngrade(Command.DowngradeInfoSet command, CommandContext context);

    /** Creates the token of a login. The proposing member has checked the password. */
    AuthenticateResponse authenticate(Command.Authenticate command, CommandContext context);

    /** Changes users, roles or permissions. */
    ResponseHeader changeAuth(AuthCommand command, CommandContext context);

    /** Handles a command of a later version. */
    void unknown(Command.Unknown command, CommandContext context);
}
