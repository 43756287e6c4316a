/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.digest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.runtime.RetriedWork;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Compares the checksums of this member's writes with those of each peer, and keeps the first difference from each.
 * Thread-safe.
 *
 * <p>A difference ends when the peer is removed, or when the peer, which had saved it too, no longer has it: then its
 * data directory was replaced. The request of the call has the cluster (1), the callee (2), the caller (3) and an entry
 * (4). The response tells whether the callee has saved a difference from the caller (1), and has its marks around that
 * entry as pairs of index (2) and checksum (3).
 */
@API(status = API.Status.INTERNAL)
public final class WriteComparison {
    /** Name of the call between peers. It ends with the version of the checksum. */
    public static final String CALL = "write-sums-1";

    /** Interval at which {@link #compare} must be called. */
    public static final long INTERVAL_SECONDS = 5;

    private static final Logger LOG = Logs.of(WriteComparison.class);

    private final WriteSums sums;
    private final Cluster cluster;
    private final PeerCalls calls;
    private final Metrics.Counter equal;
    private final Metrics.Counter different;
    private final Metrics.Counter unchecked;
    private final RetriedWork saving = new RetriedWork(LOG, "save that members differ");
    private final Map<Long, Difference> differences = new TreeMap<>(); // by peer
    private final Map<Long, Long> compared = new HashMap<>(); // the last entry, by peer
    private final Set<Long> pending = new HashSet<>();
    private Map<Long, Difference> saved = Map.of();
    private @Nullable Storage storage;
    private Executor disk = Runnable::run;
    private boolean writing;
    private boolean unreadable; // peers must not take that for a new data directory

    /** The cluster of this member, with the names of its current members by ID. */
    public record Cluster(long id, long memberId, Supplier<Map<Long, String>> names, LongPredicate removed) {}

    /** Keeps the differences across restarts. Its methods block, and may throw {@link UncheckedIOException}. */
    public interface Storage {
        /** Returns the last content; empty if there is none. */
        Bytes read();

        void write(Bytes content);
    }

    /** @param calls calls of a transport that has not started */
    public WriteComparison(WriteSums sums, Cluster cluster, PeerCalls calls, Metrics metrics) {
        this.sums = sums;
        this.cluster = cluster;
        this.calls = calls;
        String name = "quorate_write_comparisons_total";
        String help = "Comparisons of the checksums of recent writes with a peer, by result.";
        equal = metrics.counter(name, help, "result", "equal");
        different = metrics.counter(name, help, "result", "different");
        unchecked = metrics.counter(name, help, "result", "unchecked");
        calls.handle(CALL, this::answer);
    }

    /** Loads the known differences. Until then, peers get no answer. */
    public void start(Storage file, Executor diskWork) {
        List<Difference> known = List.of();
        boolean failed = false;
        try {
            known = Difference.decodeAll(file.read());
        } catch (UncheckedIOException e) {
            failed = true;
            LOG.atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .addKeyValue(
                            "remedy",
                            "follow \"quoratectl doctor\"; delete the file only once that finds no difference")
                    .log("this member has differed from a peer, but its record of that is unreadable");
        }
        synchronized (this) {
            unreadable = failed;
            known.forEach(one -> differences.put(one.peer(), one));
            saved = Map.copyOf(differences);
            storage = file;
            disk = diskWork;
        }
    }

    private synchronized CompletionStage<Bytes> answer(Bytes request) {
        long[] fields = new long[5];
        try {
            for (ProtoReader in = new ProtoReader(request); in.next(); ) {
                fields[in.field() < fields.length ? in.field() : 0] = in.varint();
            }
        } catch (MalformedProtoException e) {
            return refused("the request is malformed");
        }
        if (storage == null || fields[1] != cluster.id() || fields[2] != cluster.memberId()) {
            return refused(storage == null ? "it is starting" : "another member answers at its peer URL");
        }
        ProtoWriter out = new ProtoWriter().bool(1, unreadable || saved.containsKey(fields[3]));
        sums.marksAround(fields[4])
                .forEach((index, sum) -> out.varintAlways(2, index).varintAlways(3, sum));
        return CompletableFuture.completedFuture(out.toBytes());
    }

    private static CompletionStage<Bytes> refused(String reason) {
        return CompletableFuture.failedFuture(new PeerCallException(PeerCallException.Reason.REFUSED, reason));
    }

    /** Asks each peer for the marks that were not compared yet. Does not block. */
    public void compare() {
        Set<Long> members = cluster.names().get().keySet();
        Map<Long, Long> asked = new TreeMap<>();
        synchronized (this) {
            differences.keySet().removeIf(cluster.removed()::test);
            compared.keySet().retainAll(members);
            for (long peer : members) {
                long from = compared.getOrDefault(peer, 0L);
                boolean due = from != sums.last() || !differences.isEmpty();
                if (peer != cluster.memberId() && due && pending.add(peer)) {
                    asked.put(peer, Math.min(from, firstUndecided(peer)));
                }
            }
        }
        asked.forEach(this::ask);
        save();
    }

    /** Returns the start of the first difference in which a peer has taken no side yet. */
    private long firstUndecided(long peer) {
        return differences.values().stream()
                .filter(one -> !differences.containsKey(peer) && !one.agreeing().contains(peer))
                .mapToLong(Difference::after)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private void ask(long peer, long from) {
        boolean known;
        synchronized (this) {
            known = differences.containsKey(peer);
        }
        Bytes request = new ProtoWriter()
                .varint(1, cluster.id())
                .varint(2, peer)
                .varint(3, cluster.memberId())
                .varint(4, from)
                .toBytes();
        calls.call(peer, CALL, request, TimeUnit.SECONDS.toNanos(INTERVAL_SECONDS))
                .thenApply(response -> judge(peer, response, sums.marksAround(from)))
                .whenComplete((result, failure) -> {
                    (failure == null ? result : unchecked).add(1);
                    boolean first;
                    synchronized (this) {
                        pending.remove(peer);
                        first = !known && differences.containsKey(peer);
                    }
                    if (first) {
                        compare(); // the others take sides now, since a restart would lose their marks
                    }
                    save();
                });
    }

    /** Returns the counter of the result. */
    private synchronized Metrics.Counter judge(long peer, Bytes response, NavigableMap<Long, Long> own) {
        boolean mutual = false;
        long index = -1;
        NavigableMap<Long, Long> offsets = new TreeMap<>(); // of the peer's sum; constant while both write the same
        for (ProtoReader in = new ProtoReader(response); in.next(); ) {
            switch (in.field()) {
                case 1 -> mutual = in.bool();
                case 2 -> index = in.varint();
                case 3 -> {
                    long sum = in.varint();
                    offsets.compute(index, (at, none) -> own.containsKey(at) ? (Long) (sum - own.get(at)) : null);
                }
                default -> in.skip();
            }
        }
        Difference known = differences.get(peer);
        if (known != null && known.mutual() && !mutual) {
            differences.remove(peer);
        }
        compared.put(peer, offsets.isEmpty() ? 0 : offsets.lastKey());
        Difference found = firstDifference(peer, offsets, own);
        if (found != null) {
            differences.putIfAbsent(peer, found);
        }
        if (mutual) {
            differences.computeIfPresent(peer, (same, one) -> one.asMutual());
        }
        differences.replaceAll((other, one) -> other != peer && agrees(offsets, one) ? one.withAgreeing(peer) : one);
        return found != null ? different : offsets.size() > 1 ? equal : unchecked;
    }

    private static @Nullable Difference firstDifference(
            long peer, NavigableMap<Long, Long> offsets, NavigableMap<Long, Long> own) {
        Map.Entry<Long, Long> before = offsets.firstEntry();
        for (Map.Entry<Long, Long> mark : offsets.entrySet()) {
            long change = mark.getValue() - before.getValue();
            if (change != 0) {
                long ownSum = own.getOrDefault(mark.getKey(), 0L) - own.getOrDefault(before.getKey(), 0L);
                return new Difference(peer, before.getKey(), mark.getKey(), ownSum + change, Set.of(), false);
            }
            before = mark;
        }
        return null;
    }

    private static boolean agrees(NavigableMap<Long, Long> offsets, Difference range) {
        Map.Entry<Long, Long> before = offsets.floorEntry(range.after());
        Map.Entry<Long, Long> after = offsets.ceilingEntry(range.last());
        return before != null && after != null && before.getValue().equals(after.getValue());
    }

    /** Writes the differences if they have changed. After a failure, the next comparison retries. */
    private void save() {
        Map<Long, Difference> next;
        Storage file;
        Executor executor;
        synchronized (this) {
            if (storage == null || writing || differences.equals(saved)) {
                return;
            }
            writing = true;
            next = new TreeMap<>(differences);
            file = storage;
            executor = disk;
        }
        try {
            var unused = CompletableFuture.runAsync(() -> file.write(Difference.encode(next.values())), executor)
                    .whenComplete((done, failure) -> written(next, failure));
        } catch (RejectedExecutionException busy) {
            written(next, busy);
        }
    }

    private void written(Map<Long, Difference> content, @Nullable Throwable failure) {
        synchronized (this) {
            writing = false;
            saved = failure == null ? content : saved;
        }
        saving.report(failure);
        if (failure == null) {
            save(); // what has changed meanwhile
        }
    }

    /** Returns the members that a majority outvotes. */
    public synchronized List<Verdict> verdicts() {
        return problems().stream()
                .filter(ProblemCode.HASHES_MINORITY::is)
                .map(one -> Long.parseUnsignedLong(one.subject(), 16))
                .map(id -> {
                    Difference range = differences.getOrDefault(id, differences.values().iterator().next());
                    return new Verdict(id, range.after(), range.last(), Long.MAX_VALUE);
                })
                .toList();
    }

    /** Returns a problem for each member that a majority outvotes, and for each other peer that differs. */
    public synchronized List<Problem> problems() {
        if (differences.isEmpty()) {
            return List.of();
        }
        Map<Long, String> names = cluster.names().get();
        List<Difference> current = differences.values().stream()
                .filter(one -> names.containsKey(one.peer()))
                .toList();
        Map<Long, Problem> found = new TreeMap<>();
        for (Difference one : current) {
            long with = 1 + one.agreeing().stream().filter(names::containsKey).count();
            long against = current.stream().filter(one::isLike).count();
            long id = 2 * against > names.size() ? cluster.memberId() : one.peer();
            boolean outvoted = 2 * Math.max(with, against) > names.size();
            String cause = "for " + one.entries() + " of the log, " + names.get(id) + " has written other data than "
                    + (outvoted ? "the majority" : names.get(cluster.memberId()));
            found.putIfAbsent(
                    id,
                    (outvoted ? ProblemCode.HASHES_MINORITY : ProblemCode.HASHES_DIFFER)
                            .of(Long.toHexString(id), cause));
        }
        return List.copyOf(found.values());
    }
}
