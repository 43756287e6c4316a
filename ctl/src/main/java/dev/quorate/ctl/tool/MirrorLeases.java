/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.tool;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.tool.MirrorBatch.Change;
import dev.quorate.recipe.LeaseKeeper;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Grants and renews the target's leases for the keys that have a lease in the source. Not thread-safe.
 *
 * <p>The mirror deletes a key when the source does, so these leases matter only once it stops. Keys with a similar TTL
 * can therefore share them, which bounds their number however many leases the source has.
 */
final class MirrorLeases implements AutoCloseable {
    /** Leases for each TTL. With authentication, a put checks the permissions for all keys of its lease. */
    private static final int STRIPES = 32;

    private final Client source;
    private final Client target;
    private final Map<Slot, CompletableFuture<LeaseKeeper>> keepers = new HashMap<>();
    private final AtomicBoolean lost = new AtomicBoolean();

    private record Slot(long ttlSeconds, int stripe) {}

    MirrorLeases(Client source, Client target) {
        this.source = source;
        this.target = target;
    }

    /** Returns the target's lease for each change; 0 for none. Sends the requests for all changes together. */
    List<Long> of(List<Change> changes) {
        Map<Long, CompletableFuture<LeaseTimeToLiveResponse>> ttls = new HashMap<>();
        changes.stream()
                .filter(change -> change.lease() != 0)
                .forEach(change -> ttls.computeIfAbsent(
                        change.lease(), id -> source.services().leases().timeToLive(id, false)));
        List<CompletableFuture<Long>> ids = changes.stream()
                .map(change -> {
                    var ttl = ttls.get(change.lease());
                    return ttl == null
                            ? CompletableFuture.completedFuture(0L)
                            : keeper(change, Client.await(ttl).grantedTtlSeconds())
                                    .thenApply(LeaseKeeper::id);
                })
                .toList();
        return ids.stream().map(Client::await).toList();
    }

    /** A lease that has ended in the source has no TTL. Its keys get the shortest one, until their next change. */
    private CompletableFuture<LeaseKeeper> keeper(Change change, long grantedSeconds) {
        long step = Math.max(1, Long.highestOneBit(Math.max(1, grantedSeconds)) / 8);
        Slot slot = new Slot(
                Math.max(1, grantedSeconds / step * step),
                Math.floorMod(change.key().hashCode(), STRIPES));
        return keepers.compute(
                slot, (_, known) -> known == null || (known.isDone() && !isHeld(known)) ? grant(slot) : known);
    }

    private static boolean isHeld(CompletableFuture<LeaseKeeper> keeper) {
        return !keeper.isCompletedExceptionally() && keeper.resultNow().isHeld();
    }

    /** A grant whose outcome is unknown leaves at most an empty lease, so it is retried. */
    private CompletableFuture<LeaseKeeper> grant(Slot slot) {
        return LeaseKeeper.grant(target.services().leases(), slot.ttlSeconds(), target.scheduler())
                .thenApply(keeper -> {
                    var _ = keeper.lost().thenRun(() -> lost.set(true));
                    return keeper;
                })
                .exceptionallyCompose(failure -> EtcdException.causeOf(failure) instanceof EtcdException known
                                && (known.is(EtcdError.LEASE_NOT_FOUND) || known.is(EtcdError.TIMEOUT))
                        ? grant(slot)
                        : CompletableFuture.failedFuture(failure));
    }

    /** Called when the target lacks one of the leases. Later changes get new ones. */
    void replaceAll() {
        close();
        lost.set(true);
    }

    /** Returns whether a lease may have expired since the last call. */
    boolean takeLoss() {
        return lost.getAndSet(false);
    }

    /** Stops the renewals. The keys stay for their TTL, so that a restart of the mirror leaves no gap. */
    @Override
    public void close() {
        keepers.values().forEach(keeper -> {
            var _ = keeper.thenAccept(LeaseKeeper::close);
        });
        keepers.clear();
    }
}
