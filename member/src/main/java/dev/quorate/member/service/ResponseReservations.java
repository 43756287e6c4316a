/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.RequestOp;
import dev.quorate.auth.Identity;
import dev.quorate.member.access.Access;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.ResponseNeeds;
import dev.quorate.mvcc.StoreReplacedException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Proposes a change only if there is memory for its response. Thread-safe. */
record ResponseReservations(MvccStore store, LinearizableReads reads) {
    <R> CompletableFuture<R> propose(
            RequestOp request, Access access, ResponseMemory memory, Supplier<CompletableFuture<R>> proposal) {
        if (!memory.isLimited() || reserveBound(request, memory)) {
            return proposal.get();
        }
        Supplier<Identity> caller = access.reader();
        return access.afterLogin(() -> reads.read(
                        false,
                        () -> {
                            access.check(caller, request);
                            return memory.tryReserve(new ResponseNeeds(store, true).bytesOf(request));
                        },
                        () -> false))
                .thenCompose(reserved -> reserved
                        ? proposal.get()
                        : CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception()));
    }

    /** Reserves an amount that is known without a read of storage. */
    private boolean reserveBound(RequestOp request, ResponseMemory memory) {
        try {
            long bytes = new ResponseNeeds(store, false).bytesOf(request);
            return bytes <= ResponseMemory.FREE_BYTES || (!memory.isShareNeeded() && memory.tryReserve(bytes));
        } catch (StoreReplacedException e) {
            return false;
        }
    }
}
