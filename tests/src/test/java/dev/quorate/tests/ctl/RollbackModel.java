/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.server.offline.SnapshotKeys;
import dev.quorate.tests.harness.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The promise of {@code rollback}, key by key: a key ends with its value in the source, unless it is outside the range,
 * had a lease (without {@code --with-leases}), is new and has a lease, or was written by another client meanwhile. Such
 * a key is not touched. An undo returns each key that no other client has written to its value before the rollback.
 *
 * <p>Writers, compactions and interruptions act between the calls of the command. {@link RollbackOwnershipTest} covers
 * equal values and keys in doubt.
 */
final class RollbackModel {
    private static final KeyRange ALL = KeyRange.prefix(Bytes.EMPTY);
    private static final KeyRange PREFIX = KeyRange.prefix(Bytes.utf8("p"));

    /** The checks that a round may skip. */
    private enum Step {
        ROLLBACK,
        UNDO
    }

    private final Tally<Step> checked = new Tally<>(Step.class);
    private final Services server;
    private final String endpoint;
    private final Path work;
    private final long seed;
    private final Random random;
    private final long lease;
    private final List<Bytes> keys = new ArrayList<>();
    /** State in which another client has left a key, since the rollback began. */
    private final Map<Bytes, Optional<KeyValue>> written = new HashMap<>();

    private long revision;
    private long compacted;
    private int values;
    private boolean interrupted;
    private boolean inDoubt;
    /** Whether the operator includes the keys that a compaction has put in doubt. */
    private boolean include;

    private String where = "";

    RollbackModel(Services server, String endpoint, Path work, long seed) {
        this.server = server;
        this.endpoint = endpoint;
        this.work = work;
        this.seed = seed;
        this.random = new Random(seed);
        this.lease =
                server.leases().grant(new LeaseGrantRequest(3600, 0)).join().id();
        List<String> parts = List.of("", "\0", "\n", "a", "\u00ff", "\u00ff\u00ff");
        for (String first : parts) {
            parts.forEach(second -> keys.add(raw("p" + first + "/" + second)));
        }
        List.of("o\u00ff", "p", "p\0", "p\u00ff", "q").forEach(key -> keys.add(raw(key)));
    }

    private static Bytes raw(String text) {
        return Bytes.wrap(text.getBytes(ISO_8859_1));
    }

    void run(int rounds) {
        for (int round = 0; round < rounds || checked.occurred().size() < Step.values().length; round++) {
            assertThat(round).as("rounds, with the checks %s", checked).isLessThan(5 * rounds);
            where = "-Dquorate.seed=" + seed + ", round " + round;
            round(work.resolve(round + ".db"), work.resolve(round + ".plan"));
        }
    }

    private void round(Path snapshot, Path plan) {
        scramble();
        long sourceRevision = revision;
        Map<Bytes, KeyValue> source = read();
        if (source.keySet().stream().noneMatch(PREFIX::contains)) {
            return; // such a snapshot is refused
        }
        scramble();
        assertThat(new InProcessCtl(endpoint)
                        .run("snapshot save " + snapshot, "")
                        .exitCode())
                .isZero();
        checkSnapshot(snapshot, sourceRevision, source);
        Map<Bytes, KeyValue> before = read();
        boolean single = random.nextInt(6) == 0;
        boolean onlyDeleted = random.nextInt(4) == 0;
        boolean withLeases = random.nextBoolean();
        KeyRange range = single ? KeyRange.single(raw("p")) : PREFIX;
        String line = "rollback p --rev " + sourceRevision + (single ? "" : " --prefix")
                + (onlyDeleted ? " --only-deleted" : "") + (withLeases ? " --with-leases" : "");
        assertThat(new InProcessCtl(endpoint).run(line, "").exitCode()).isZero();
        assertThat(read()).as("%s: dry run", where).isEqualTo(before);

        written.clear();
        inDoubt = false;
        for (boolean done = false; !done; ) {
            String file = compacted > sourceRevision ? " --snapshot " + snapshot : "";
            done = attempt(
                    Files.exists(plan) ? "rollback --resume " + plan : line + file + " --plan " + plan,
                    () -> Files.exists(plan));
            if (!Files.exists(plan)) { // nothing was written, except by other clients
                written.forEach((key, state) -> before.compute(key, (any, old) -> state.orElse(null)));
                written.clear();
                assertThat(read()).as("%s: without a plan", where).isEqualTo(before);
            }
        }
        Map<Bytes, KeyValue> wanted = new HashMap<>(before);
        for (Bytes key : keys) {
            boolean leased =
                    source.containsKey(key) ? isLeased(source.get(key)) && !withLeases : isLeased(before.get(key));
            if (range.contains(key) && !leased && !(onlyDeleted && before.containsKey(key))) {
                wanted.compute(key, (any, old) -> source.get(key));
            }
        }
        check(Step.ROLLBACK, before, wanted, before);
        if (Files.exists(plan)
                && !new InProcessCtl(endpoint)
                        .run("rollback --undo " + plan, "")
                        .err()
                        .contains("never applied")) {
            random.ints(3, 0, keys.size()).forEach(this::write);
            while (!attempt("rollback --undo " + plan, () -> true)) {
                assertThat(plan).exists();
            }
            check(Step.UNDO, wanted, before, before);
        }
    }

    private static boolean isLeased(@Nullable KeyValue state) {
        return state != null && state.lease() != 0;
    }

    private static @Nullable Bytes value(@Nullable KeyValue state) {
        return state == null ? null : state.value();
    }

    private void check(Step step, Map<Bytes, KeyValue> from, Map<Bytes, KeyValue> to, Map<Bytes, KeyValue> original) {
        if (!checked.applies(step, !inDoubt)) {
            return;
        }
        Map<Bytes, KeyValue> now = read();
        for (Bytes key : keys) {
            String what = where + ", " + step + ", key " + key;
            Optional<KeyValue> other = written.get(key);
            KeyValue found = now.get(key);
            if (other != null
                    && other.isEmpty()
                    && !from.containsKey(key)) { // a missing key has no revision to compare
                assertThat(value(found)).as(what).isIn(null, value(to.get(key)));
            } else if (other != null) {
                assertThat(found).as(what).isEqualTo(other.orElse(null));
            } else if (Objects.equals(value(from.get(key)), value(to.get(key)))
                    && isLeased(from.get(key)) == isLeased(to.get(key))) {
                assertThat(found).as(what).isEqualTo(original.get(key));
            } else {
                assertThat(value(found)).as(what).isEqualTo(value(to.get(key)));
                assertThat(isLeased(found)).as(what).isEqualTo(isLeased(to.get(key)));
            }
        }
    }

    /** Runs a command among other clients. Returns whether it has reached its end. */
    private boolean attempt(String line, BooleanSupplier begun) {
        interrupted = false;
        Runnable others = () -> {
            int dice = random.nextInt(400);
            interrupted |=
                    dice == 389 || (dice > 360 && read().values().stream().anyMatch(this::isFromCommand));
            if (interrupted) {
                throw new CancellationException();
            } else if (dice < 30 && begun.getAsBoolean()) {
                write(random.nextInt(keys.size()));
            } else if (dice >= 390) {
                compact();
            }
        };
        try {
            Program result = new InProcessCtl(endpoint, others)
                    .run(line + (include ? " --yes --include-doubtful" : " --yes"), "");
            if (interrupted || result.err().contains("revision has been compacted")) {
                return false;
            }
            inDoubt |= result.out().contains("does not record who wrote it");
            boolean conflicts = result.out().contains("another client has changed it")
                    || result.out().contains(" in doubt");
            boolean inVain = result.out().contains("restored 0 keys, changed 0, deleted 0;")
                    && (result.err().contains("for its lease") || result.err().contains("Error: no key differs"));
            assertThat(result.exitCode()).as("%s: %s", where, result).isEqualTo(conflicts || inVain ? 1 : 0);
            assertThat(result.err()).as(where).doesNotContain("incomplete");
            include = !inDoubt && result.out().contains(" in doubt");
            return !include;
        } catch (CancellationException e) {
            return false;
        }
    }

    private boolean isFromCommand(KeyValue state) {
        return state.modRevision() > revision;
    }

    private void compact() {
        long current =
                server.kv().range(RangeRequest.of(raw("p"))).join().header().revision();
        if (current > compacted) {
            compacted = current;
            server.kv().compact(new CompactionRequest(current, false)).join();
        }
    }

    private RequestOp change(Bytes key) {
        int dice = random.nextInt(10);
        Bytes value = raw("\u00ff\0" + ++values);
        return dice < 4
                ? DeleteRangeRequest.of(KeyRange.single(key))
                : PutRequest.of(key, value).withLease(dice == 4 ? lease : 0);
    }

    private void commit(List<RequestOp> writes) {
        revision = server.kv()
                .txn(new TxnRequest(List.of(), writes, List.of()))
                .join()
                .header()
                .revision();
    }

    /** Changes a key, or puts its value again. */
    private void write(int index) {
        Bytes key = keys.get(index);
        KeyValue old = read().get(key);
        RequestOp write = old != null && random.nextInt(4) == 0 ? PutRequest.of(key, old.value()) : change(key);
        if (old != null || write instanceof PutRequest) {
            commit(List.of(write));
            written.put(key, Optional.ofNullable(read().get(key)));
        }
    }

    private void scramble() {
        for (int i = 0; i < 6; i++) {
            commit(random.ints(7, 0, keys.size())
                    .distinct()
                    .mapToObj(keys::get)
                    .map(this::change)
                    .toList());
        }
        commit(List.of(PutRequest.of(keys.get(random.nextInt(keys.size())), Bytes.EMPTY)));
    }

    private Map<Bytes, KeyValue> read() {
        Map<Bytes, KeyValue> state = new TreeMap<>();
        server.kv().range(RangeRequest.of(ALL)).join().kvs().forEach(each -> state.put(each.key(), each));
        return state;
    }

    /** With little memory, the reader needs many passes over the file. */
    private void checkSnapshot(Path file, long at, Map<Bytes, KeyValue> expected) {
        List<KeyValue> found = new ArrayList<>();
        try (SnapshotKeys reader = new SnapshotKeys(file, ALL, at, random.nextInt(3000))) {
            for (KeyValue each = reader.next(); each != null; each = reader.next()) {
                found.add(each);
            }
        }
        assertThat(found).as("%s: snapshot", where).containsExactlyElementsOf(expected.values());
    }
}
