/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandKind;
import dev.quorate.schema.CommandStage;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Pending proposal of a command. */
@API(status = API.Status.INTERNAL)
public final class CommandProposal<R> extends Proposal<R> {
    private final CommandKind kind;
    private final ResponseMemory responseMemory;

    // Confined to the apply thread.
    private @Nullable R response;
    private @Nullable RuntimeException failure;
    private @Nullable CompletableFuture<?> failureReported;

    public CommandProposal(long id, Bytes data, CommandKind kind, long startNanos, ResponseMemory responseMemory) {
        super(id, data, startNanos);
        this.kind = kind;
        this.responseMemory = responseMemory;
    }

    public ResponseMemory responseMemory() {
        return responseMemory;
    }

    CommandKind kind() {
        return kind;
    }

    /** Returns whether the command was applied and has failed. */
    boolean hasFailed() {
        return failure != null;
    }

    /** Applies the command that was decoded from the entry of this proposal, and keeps the outcome. */
    @SuppressWarnings("unchecked") // the entry has the data of this proposal, so its command has the proposed type
    public void apply(CommandStage chain, Command<?> command, CommandContext context) {
        try {
            response = (R) chain.apply(command, context);
        } catch (EtcdException e) {
            failure = e;
        } catch (AppliedWithFailureException e) {
            failure = e.failure();
            failureReported = e.reported();
        }
    }

    @Override
    public void finish() {
        RuntimeException known = failure;
        CompletableFuture<?> first = failureReported;
        if (known == null) {
            complete(response);
        } else if (first == null) {
            completeExceptionally(known);
        } else {
            first.whenComplete((done, problem) -> completeExceptionally(known));
        }
    }
}
