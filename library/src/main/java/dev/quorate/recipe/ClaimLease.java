/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A lease that serves one claim at a time, in one namespace. Thread-safe.
 *
 * <p>It remembers the keys that it has had. A restore can bring back any of them, and such a key would block its lock
 * for as long as the lease is renewed. So the next write with this lease requires that they are absent.
 */
final class ClaimLease {
    /** Bounds the comparisons of a write. */
    private static final int KEYS_MAX = 16;

    final LeaseKeeper keeper;
    final Bytes namespace;
    private final Set<Bytes> keys = new LinkedHashSet<>(); // guarded by this, like the fields below
    private long lastKeyNanos;
    private long lastRevision;
    private Runnable onLoss = () -> {};

    ClaimLease(LeaseKeeper keeper, Bytes namespace, long nowNanos) {
        this.keeper = keeper;
        this.namespace = namespace;
        lastKeyNanos = nowNanos;
        var unused = keeper.lost().thenRun(() -> owner().run());
    }

    private synchronized Runnable owner() {
        return onLoss;
    }

    /** Reports failures and the loss to a claim from now on. */
    void serve(WorkLog log, Runnable lost) {
        keeper.reportTo(log);
        synchronized (this) {
            onLoss = lost;
        }
        if (keeper.lost().toCompletableFuture().isDone()) {
            lost.run();
        }
    }

    /** Ends the service for a claim. */
    synchronized void retire(WorkLog silent) {
        keeper.reportTo(silent);
        onLoss = () -> {};
    }

    /** Notes the deletion of a key, whose write has shown that no earlier key was left. */
    synchronized void deleted(Bytes key, long revision, long nowNanos) {
        keys.add(key);
        lastRevision = revision;
        lastKeyNanos = nowNanos;
    }

    /** Returns when the lease was last known to have no key. */
    synchronized long lastKeyNanos() {
        return lastKeyNanos;
    }

    /** Returns the revision at which its last key was deleted; 0 if it has had none. */
    synchronized long lastRevision() {
        return lastRevision;
    }

    /** Returns whether the lease may serve another claim after one with this key. */
    synchronized boolean hasRoomFor(Bytes key) {
        return keys.size() < KEYS_MAX || keys.contains(key);
    }

    /** Returns the conditions that no earlier key exists, apart from the given one. */
    synchronized List<Compare> otherKeysAbsent(Bytes own) {
        return keys.stream()
                .filter(key -> !key.equals(own))
                .map(key -> Compare.number(key, CompareTarget.CREATE, CompareResult.EQUAL, 0))
                .toList();
    }
}
