/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/**
 * The periodic reads of the keys that one client holds. A restore can remove a key but keep its lease, and a watcher
 * behind a proxy does not notice that. Thread-safe.
 *
 * <p>One read-only transaction covers many keys, and returns them only if one has changed. A round is skipped while a
 * request of the previous one is pending. A failed read is left to the next round.
 */
final class KeyChecks {
    private static final class Check {
        final RangeRequest read;
        final Consumer<RangeResponse> onRead;
        volatile long modRevision;

        Check(Bytes key, long modRevision, Consumer<RangeResponse> onRead) {
            read = RangeRequest.of(key);
            this.modRevision = modRevision;
            this.onRead = onRead;
        }

        Compare unchanged() {
            return Compare.number(read.range().key(), CompareTarget.MOD, CompareResult.EQUAL, modRevision);
        }

        void accept(RangeResponse found) {
            found.kvs().forEach(key -> modRevision = key.modRevision());
            onRead.accept(found);
        }
    }

    private final Kv kv;
    private final Scheduler scheduler;
    private final Set<Check> checks = new LinkedHashSet<>(); // guarded by this, like the next field
    private Future<?> timer = CompletableFuture.completedFuture(null);
    private volatile List<Future<?>> pending = List.of();
    private volatile int batchSize = 32; // falls if the store rejects a batch, as for a low max-txn-ops

    KeyChecks(Kv kv, Scheduler scheduler) {
        this.kv = kv;
        this.scheduler = scheduler;
    }

    /**
     * Reads a stored key at intervals, until the result is canceled.
     *
     * @param onRead gets a read at least whenever the key has changed or is gone; must not block
     */
    synchronized CompletableFuture<Void> follow(
            Bytes key, long modRevision, long nanos, Turns.Place turns, Consumer<RangeResponse> onRead) {
        if (checks.isEmpty()) {
            schedule(nanos, turns);
        }
        Check check = new Check(key, modRevision, onRead);
        CompletableFuture<Void> until = new CompletableFuture<>();
        var _ = until.whenComplete((_, _) -> remove(check));
        checks.add(check);
        return until;
    }

    private synchronized void remove(Check check) {
        if (checks.remove(check) && checks.isEmpty()) {
            timer.cancel(false);
            pending.forEach(request -> request.cancel(false));
        }
    }

    private synchronized void schedule(long nanos, Turns.Place turns) {
        Future<?> earlier = timer;
        timer = scheduler.schedule(() -> round(nanos, turns), nanos);
        earlier.cancel(false);
    }

    private void round(long nanos, Turns.Place turns) {
        List<Check> all;
        synchronized (this) {
            all = List.copyOf(checks);
            if (!all.isEmpty()) {
                schedule(nanos, turns);
            }
        }
        if (pending.stream().allMatch(Future::isDone)) {
            List<Future<?>> requests = new ArrayList<>();
            all.stream().gather(Gatherers.windowFixed(batchSize)).forEach(batch -> requests.add(send(batch, turns)));
            pending = requests;
        }
    }

    private Future<?> send(List<Check> batch, Turns.Place turns) {
        if (batch.size() == 1) {
            CompletableFuture<RangeResponse> read =
                    Attempts.start(() -> turns.read(() -> kv.range(batch.getFirst().read)));
            var _ = read.thenAccept(batch.getFirst()::accept);
            return read;
        }
        TxnRequest request = new TxnRequest(
                batch.stream().map(Check::unchanged).toList(),
                List.of(),
                batch.stream().<RequestOp>map(check -> check.read).toList());
        var read = Attempts.start(() -> turns.read(() -> kv.txn(request)));
        var _ = read.whenComplete((response, failure) -> {
            if (failure == null) {
                for (int i = 0; i < response.responses().size(); i++) {
                    batch.get(i).accept((RangeResponse) response.responses().get(i));
                }
            } else if (!read.isCancelled() && !Transients.ofRecipe(failure)) {
                batchSize = Math.min(batchSize, batch.size() / 2);
            }
        });
        return read;
    }
}
