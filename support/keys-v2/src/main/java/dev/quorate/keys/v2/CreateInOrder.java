/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.LosslessUtf8;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/**
 * Creates a node whose name is a number greater than those of all nodes that were created like this in the directory.
 * In etcd, the number is the index of the write. A transaction cannot know its revision in advance, so this one
 * predicts it, and requires that no greater number exists. If there is one, it tries the number after that. Only with
 * concurrent writes can the number differ from the index.
 *
 * @param permissions executes transactions for the caller
 * @param state numbers of other requests of this member
 * @param content file or directory
 * @param ownLease lease of its TTL; 0 for none
 * @param nowMillis current time, for the TTL of a directory
 */
record CreateInOrder(
        Permissions permissions,
        KeySpaceState state,
        NodePath directory,
        Content content,
        long ownLease,
        long nowMillis) {
    /** Name that is greater than all numbers below 10¹². */
    private static final String END = "00000001";

    /** Maximum number of greater numbers that are read after a conflict. */
    private static final int GREATER_MAX = 1000;

    private static final int ATTEMPTS_MAX = 1000;

    CompletableFuture<KeyEvent> run() {
        int before = state.pendingInOrder.getAndIncrement();
        return permissions
                .caller()
                .kv()
                .range(Place.revisionOnly())
                .thenCompose(now -> {
                    long first = Math.max(now.header().revision(), state.lastInOrder.get()) + 1 + before;
                    return attempt(first, Surroundings.expected(path(first)), 0);
                })
                .whenComplete((event, failure) -> state.pendingInOrder.decrementAndGet());
    }

    private NodePath path(long number) {
        return directory.child(String.format(Locale.ROOT, "%020d", number));
    }

    private CompletableFuture<KeyEvent> attempt(long number, Surroundings above, int attempt) {
        Create create = new Create(path(number), content, ownLease, nowMillis);
        return permissions.execute(request(create, above)).thenCompose(done -> {
            KeyEvent event = create.result(done);
            if (event != null) {
                if (number > event.index()) {
                    state.lastInOrder.accumulateAndGet(number, Math::max);
                }
                return CompletableFuture.completedFuture(event);
            }
            long last = greatest(done);
            if (attempt == ATTEMPTS_MAX) {
                return CompletableFuture.failedFuture(new KeyException(
                        KeyError.KEY_EXISTS, path(last).text(), done.header().revision()));
            }
            if (last >= number) {
                // Requests of this member that fail together get different numbers.
                long next = state.lastRetry.accumulateAndGet(last, (previous, found) -> Math.max(previous, found) + 1);
                return attempt(next, above, attempt + 1);
            }
            return Place.read(permissions.caller().kv(), path(number), true).thenCompose(place -> {
                place.requireDirectoriesAbove();
                return attempt(number, Surroundings.of(place.above()), attempt + 1);
            });
        });
    }

    /** If there are greater numbers, the transaction returns them. */
    private TxnRequest request(Create create, Surroundings above) {
        TxnRequest request = create.request(above);
        NodePath end = directory.child(END);
        KeyRange files = new KeyRange(create.path().file(), end.file());
        KeyRange directories = new KeyRange(create.path().marker(), end.marker());
        return Txns.when(
                Txns.concat(request.compares(), List.of(Txns.empty(files), Txns.empty(directories))),
                request.success(),
                List.of(names(files), names(directories)));
    }

    private static RequestOp names(KeyRange range) {
        return RangeRequest.builder(range).keysOnly(true).limit(GREATER_MAX).build();
    }

    private long greatest(TxnResponse response) {
        long greatest = 0;
        for (ResponseOp names : response.responses()) {
            for (KeyValue key : ((RangeResponse) names).kvs()) {
                String name = LosslessUtf8.decode(key.key()).replaceFirst("/$", "");
                String number = name.substring(name.lastIndexOf('/') + 1);
                if (number.matches("\\d{20}")) {
                    greatest = Math.max(greatest, Long.parseLong(number));
                }
            }
        }
        return greatest;
    }
}
