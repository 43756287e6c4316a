/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.tool;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.text.JsonWriter;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.ExitException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes groups of changes, such as revisions, in their order. It joins whole groups into one transaction, and splits a
 * group only if that alone is too large. Not thread-safe.
 */
final class MirrorBatch {
    private final Client target;
    private final MirrorLeases leases;
    private final int operationsMax;
    private final Consumer<String> warnings;
    private final AtomicLong written = new AtomicLong();
    private final List<List<Change>> groups = new ArrayList<>();
    private final Set<Bytes> keys = new HashSet<>();
    private long bytes;
    private long joinedOperationsMax; // falls with each refusal, like the next one
    private long joinedBytesMax = 1 << 20;
    private boolean warned;

    /** A put, or without a value a deletion. The lease is that of the source; 0 for none. */
    record Change(Bytes key, @Nullable Bytes value, long lease) {
        private RequestOp operation(long targetLease) {
            return value == null
                    ? DeleteRangeRequest.of(KeyRange.single(key))
                    : PutRequest.of(key, value).withLease(targetLease);
        }
    }

    MirrorBatch(Client target, MirrorLeases leases, int operationsMax, Consumer<String> warnings) {
        this.target = target;
        this.leases = leases;
        this.operationsMax = operationsMax;
        this.warnings = warnings;
        joinedOperationsMax = operationsMax;
    }

    /** Returns the number of changes that the target has accepted. Any thread may call it. */
    long written() {
        return written.get();
    }

    void add(List<Change> group) {
        if (group.size() > operationsMax) {
            warnOfSplit("it has more changes than --max-txn-ops");
            group.stream().gather(Gatherers.windowFixed(operationsMax)).forEach(this::add);
            return;
        }
        long size = bytesOf(group);
        if (keys.size() + group.size() > joinedOperationsMax
                || bytes + size > joinedBytesMax
                || group.stream().anyMatch(change -> keys.contains(change.key))) {
            flush();
        }
        groups.add(group);
        group.forEach(change -> keys.add(change.key));
        bytes += size;
    }

    void flush() {
        if (!groups.isEmpty()) {
            write(groups);
        }
        groups.clear();
        keys.clear();
        bytes = 0;
    }

    private void write(List<List<Change>> some) {
        List<Change> all = some.stream().flatMap(List::stream).toList();
        List<Long> ids = leases.of(all);
        List<RequestOp> operations = IntStream.range(0, all.size())
                .mapToObj(i -> all.get(i).operation(ids.get(i)))
                .toList();
        try {
            target.txn(new TxnRequest(List.of(), operations, List.of()));
            written.addAndGet(all.size());
        } catch (EtcdException e) {
            if (e.is(EtcdError.LEASE_NOT_FOUND)) {
                leases.replaceAll();
                write(some);
                return;
            }
            boolean tooMany = e.is(EtcdError.TOO_MANY_OPS);
            boolean tooLarge = tooMany || ErrorText.isTooLarge(e);
            if (!tooLarge && !e.is(EtcdError.PERMISSION_DENIED)) {
                throw e;
            } else if (some.size() == 1 && (all.size() == 1 || !tooLarge)) {
                throw refusal(all, e, tooLarge);
            } else if (some.size() == 1) {
                warnOfSplit(ErrorText.of(e));
                halves(all).forEach(half -> write(List.of(half)));
                return;
            } else if (tooMany) {
                joinedOperationsMax = Math.min(joinedOperationsMax, all.size() / 2);
            } else if (tooLarge) {
                joinedBytesMax = Math.min(joinedBytesMax, bytesOf(all) / 2);
            }
            halves(some).forEach(this::write);
        }
    }

    private static ExitException refusal(List<Change> group, EtcdException cause, boolean tooLarge) {
        return new ExitException(
                ExitException.FAILED,
                "cannot write the " + (group.size() == 1 ? "key " : "revision that changes ")
                        + JsonWriter.quote(group.getFirst().key.toUtf8()) + ": " + ErrorText.of(cause)
                        + (tooLarge
                                ? "; raise --max-request-bytes here and in the destination cluster"
                                : "; let --dest-user write all keys with the destination's prefix"));
    }

    private void warnOfSplit(String cause) {
        if (!warned) {
            warnings.accept(
                    "a revision is written in several transactions, so the destination briefly shows a part of it: "
                            + cause + ". To avoid that, raise the limit here and in the destination cluster");
        }
        warned = true;
    }

    private static <T> List<List<T>> halves(List<T> all) {
        return List.of(all.subList(0, all.size() / 2), all.subList(all.size() / 2, all.size()));
    }

    private static long bytesOf(List<Change> changes) {
        return changes.stream()
                .mapToLong(change -> change.key.length() + (change.value == null ? 0L : change.value.length()))
                .sum();
    }
}
