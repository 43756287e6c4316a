/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.ctl.browse.Plan.Change;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.client.PagedRange;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code rollback}: selects changes by reading the cluster at one revision, and then writes them.
 *
 * <p>Each write requires that its key has not changed since that revision. No progress is recorded: the state of a key
 * shows whether it was written, also after a transaction with an unknown outcome.
 */
final class Rollback {
    private static final int COMPARES_MAX = 128;
    private static final int BYTES_MAX = 1 << 20;
    private static final String LEASE_EXPIRED = "its lease has expired";
    private static final List<String> VERBS = List.of("restore", "change", "delete");

    private final Console console;
    private final Client client;
    private final PagedRange current;
    private final SpaceCheck space;
    private final boolean dryRun;
    private final boolean undo;
    /** Positions in the plan of the changes to write. */
    private final BitSet selected = new BitSet();
    /** Positions of the selected changes whose key has expired since the plan was saved. */
    private final BitSet expired = new BitSet();
    /** Changes that were written, or listed in a dry run, by verb. */
    private final long[] counts = new long[VERBS.size()];

    private final List<Change> batch = new ArrayList<>();
    private final Map<Long, Boolean> liveLeases = new HashMap<>();
    private @Nullable Change largest;
    private @Nullable Change largestUndo;
    private int position;
    private long batchBytes;
    private int batchCompares;
    private long leased;
    private long conflicts;
    /** Changes of a transaction with an unknown outcome. */
    private long inDoubt;

    Rollback(Console console, Client client, PagedRange current, SpaceCheck space, boolean dryRun, boolean undo) {
        this.space = space;
        this.console = console;
        this.client = client;
        this.current = current;
        this.dryRun = dryRun;
        this.undo = undo;
    }

    /** Selects the differences between a source and the cluster, and passes them to a new plan. */
    void compare(KeySource source, boolean onlyDeleted, boolean withLeases, Plan.Sink plan) throws IOException {
        KeySource now = KeySource.of(current);
        Progress progress = new Progress(console, "compare");
        for (long done = 0; source.head != null || now.head != null; progress.update(++done, 0)) {
            boolean first = now.head == null
                    || (source.head != null && source.head.key().compareTo(now.head.key()) < 0);
            Bytes key = Objects.requireNonNull(first ? source.head : now.head).key();
            Change change = new Change(now.take(key), source.take(key));
            if (looksSame(change.before(), change.after()) || (onlyDeleted && exists(change.before()))) {
                continue;
            }
            if (!exists(change.after()) && change.before().lease() != 0) {
                skipLeased(key, "it has a lease, and expires with it");
            } else if (hasExpired(change.after())) {
                skipLeased(key, LEASE_EXPIRED);
            } else if (change.after().lease() != 0 && !withLeases) {
                skipLeased(key, "it had a lease that is still alive; --with-leases restores it");
            } else {
                plan.accept(change);
                select(position++, change);
            }
        }
        progress.end();
    }

    /** Selects the changes of an existing plan that are still to be made, or to be undone. */
    void compare(Plan plan) throws IOException {
        KeySource now = KeySource.of(current);
        Progress progress = new Progress(console, "compare");
        plan.passTo(planned -> {
            Change change = directed(planned);
            KeyValue found = now.take(change.before().key());
            boolean pending = undo ? isResultOf(planned, found) : found.equals(change.before());
            if (!exists(found) && exists(change.after()) && hasExpired(change.before())) {
                expired.set(position);
                change = new Change(found, change.after());
                pending = true;
            }
            if (pending || !looksSame(found, change.after())) {
                if (hasExpired(change.after())) {
                    skipLeased(found.key(), LEASE_EXPIRED);
                } else if (pending) {
                    select(position, change);
                } else {
                    conflict(change);
                }
            }
            progress.update(++position, 0);
        });
        progress.end();
    }

    private Change directed(Change planned) {
        return undo ? planned.reversed() : planned;
    }

    private static boolean exists(KeyValue state) {
        return state.version() != 0;
    }

    /** Returns whether a key has a lease that no longer exists. */
    private boolean hasExpired(KeyValue state) {
        return state.lease() != 0
                && !liveLeases.computeIfAbsent(
                        state.lease(),
                        id -> client.leases(leases -> leases.timeToLive(id, false))
                                        .ttlSeconds()
                                >= 0);
    }

    private static boolean looksSame(KeyValue one, KeyValue other) {
        return exists(one) == exists(other) && one.value().equals(other.value()) && one.lease() == other.lease();
    }

    /** Returns whether a key is as the change has left it. The version reveals a later put of the same value. */
    private static boolean isResultOf(Change change, KeyValue found) {
        return looksSame(found, change.after())
                && (!exists(found) || found.version() == change.before().version() + 1);
    }

    private void select(int at, Change change) {
        selected.set(at);
        if (startsBatch(change)) {
            space.endTransaction();
        }
        space.add(change.after().key(), stored(change.before()), stored(change.after()));
        if (largest == null || size(change.after()) > size(largest.after())) {
            largest = change;
        }
        if (!undo && (largestUndo == null || size(change.before()) > size(largestUndo.after()))) {
            largestUndo = change.reversed();
        }
        if (dryRun) {
            print(count(change), change.after().key(), "");
        }
    }

    /** Adds a change to the size of the current transaction, or to the next one if it does not fit. */
    private boolean startsBatch(Change change) {
        long bytes = size(change.before()) + size(change.after());
        int compares = guard(change).size();
        boolean full = batchBytes + bytes > BYTES_MAX || batchCompares + compares > COMPARES_MAX;
        batchBytes = bytes + (full ? 0 : batchBytes);
        batchCompares = compares + (full ? 0 : batchCompares);
        return full;
    }

    /** Returns the bytes that a key counts towards a quota. */
    static long stored(KeyValue state) {
        return exists(state) ? (long) state.key().length() + state.value().length() : SpaceCheck.MISSING;
    }

    long storeBytes() {
        return space.bytes();
    }

    /** Returns why the selected changes do not fit the quotas, or null. */
    SpaceCheck.@Nullable Shortage shortage() {
        return space.shortage(largestUndo == null ? 0 : stored(largestUndo.after()));
    }

    private static long size(KeyValue state) {
        return 4L * state.key().length() + state.value().length(); // guard and read repeat the key
    }

    private String count(Change change) {
        int verb = !exists(change.before()) ? 0 : exists(change.after()) ? 1 : 2;
        counts[verb]++;
        return VERBS.get(verb);
    }

    private void conflict(Change change) {
        conflicts++;
        print("skip", change.after().key(), ": another client has changed it");
    }

    private void skipLeased(Bytes key, String reason) {
        leased++;
        print("skip", key, ": " + reason);
    }

    private void print(String verb, Bytes key, String reason) {
        console.out().println(verb + " " + DuCommand.shown(key) + reason);
    }

    /**
     * Lets the server check the size and the permission of the largest write, and of the largest one that would undo
     * this rollback, in a branch that is not executed.
     *
     * @param next what the user can do once the cause is gone
     */
    void rehearse(String next) {
        rehearse(largest, "cannot write ", next);
        rehearse(largestUndo, "could not undo the change of ", next);
    }

    private void rehearse(@Nullable Change change, String failure, String next) {
        if (change != null) {
            TxnRequest txn = request(List.of(change));
            List<Compare> never = new ArrayList<>(txn.compares());
            never.set(0, modified(change, CompareResult.LESS, 0));
            try {
                client.txn(new TxnRequest(never, txn.success(), List.of()));
            } catch (EtcdException e) {
                throw new ExitException(
                        ExitException.FAILED,
                        failure + DuCommand.shown(change.after().key()) + ": " + ErrorText.of(e)
                                + "; no key was written. Roll back prefixes without that key, or remove the cause and run `"
                                + next + "`");
            }
        }
    }

    /** Returns whether no key differs, not even one that is skipped. */
    boolean foundNothing() {
        return isEmpty() && leased + conflicts == 0;
    }

    boolean hasSkippedLeases() {
        return leased > 0;
    }

    boolean hasWritten() {
        return Arrays.stream(counts).sum() > 0;
    }

    boolean isEmpty() {
        return selected.isEmpty();
    }

    /** Writes the selected changes. */
    void apply(Plan plan) throws IOException {
        Progress progress = new Progress(console, "rollback");
        int total = position;
        position = 0;
        batchBytes = 0;
        batchCompares = 0;
        plan.passTo(planned -> {
            if (selected.get(position++)) {
                Change change = directed(planned);
                if (expired.get(position - 1)) {
                    change = new Change(KeySource.missing(change.after().key()), change.after());
                }
                if (startsBatch(change)) {
                    write(batch);
                    batch.clear();
                    progress.update(position, total);
                }
                batch.add(change);
            }
        });
        write(batch);
        progress.end();
    }

    /** Writes in one transaction. Repeats it without the keys that have changed, or in halves if it exceeds a limit. */
    private void write(List<Change> changes) {
        if (changes.isEmpty()) {
            return;
        }
        TxnResponse response;
        try {
            response = client.txn(request(changes));
        } catch (EtcdException e) {
            boolean leaseEnded = e.is(EtcdError.LEASE_NOT_FOUND);
            if (leaseEnded && changes.size() == 1) {
                skipLeased(changes.get(0).after().key(), LEASE_EXPIRED);
            } else if (changes.size() > 1 && (leaseEnded || ImportCommand.isLimit(e)) && !e.is(EtcdError.NO_SPACE)) {
                write(changes.subList(0, changes.size() / 2));
                write(changes.subList(changes.size() / 2, changes.size()));
            } else {
                countIfWritten(changes, e);
                throw e;
            }
            return;
        }
        if (response.succeeded()) {
            changes.forEach(this::count);
        } else if (changes.size() == 1) {
            conflict(changes.get(0));
        } else {
            List<Change> rest = new ArrayList<>();
            for (int i = 0; i < changes.size(); i++) {
                KeyValues found = ((RangeResponse) response.responses().get(i)).kvs();
                boolean unchanged = exists(changes.get(i).before())
                        ? !found.isEmpty() && found.get(0).modRevision() <= current.revision()
                        : found.isEmpty();
                if (unchanged) {
                    rest.add(changes.get(i));
                } else {
                    conflict(changes.get(i));
                }
            }
            write(rest);
        }
    }

    /**
     * Counts the changes of a failed transaction if it was applied, as the one that exceeds the quota can be. A
     * transaction is atomic, so one key shows that.
     */
    private void countIfWritten(List<Change> changes, EtcdException failure) {
        Change first = changes.get(0);
        inDoubt = changes.size();
        try {
            KeyValues found = client.range(RangeRequest.of(first.after().key())).kvs();
            if (isResultOf(
                    first, found.isEmpty() ? KeySource.missing(first.after().key()) : found.get(0))) {
                changes.forEach(this::count);
                inDoubt = 0;
            } else if (ImportCommand.isRejection(failure)) {
                inDoubt = 0;
            }
        } catch (EtcdException e) {
            failure.addSuppressed(e);
        }
    }

    private TxnRequest request(List<Change> changes) {
        List<Compare> guards = new ArrayList<>();
        List<RequestOp> writes = new ArrayList<>();
        for (Change change : changes) {
            KeyValue after = change.after();
            guards.addAll(guard(change));
            writes.add(
                    exists(after)
                            ? PutRequest.of(after.key(), after.value()).withLease(after.lease())
                            : DeleteRangeRequest.of(KeyRange.single(after.key())));
        }
        List<RequestOp> reads = changes.stream()
                .filter(change -> changes.size() > 1) // a large key needs the room
                .<RequestOp>map(change -> RangeRequest.builder(
                                KeyRange.single(change.after().key()))
                        .keysOnly(true)
                        .build())
                .toList();
        return new TxnRequest(guards, writes, reads);
    }

    private List<Compare> guard(Change change) {
        return exists(change.before())
                ? List.of(
                        modified(change, CompareResult.GREATER, 0),
                        modified(change, CompareResult.LESS, current.revision() + 1))
                : List.of(modified(change, CompareResult.EQUAL, 0));
    }

    private static Compare modified(Change change, CompareResult result, long revision) {
        return Compare.number(change.after().key(), CompareTarget.MOD, result, revision);
    }

    /** Prints the counts, and returns the number of keys that other clients have changed. */
    long report() {
        console.out()
                .println((dryRun ? "would restore " : "restored ") + counts[0] + " keys, "
                        + (dryRun ? "change " : "changed ") + counts[1] + (dryRun ? ", delete " : ", deleted ")
                        + counts[2] + "; skipped " + leased + " with a lease, " + conflicts
                        + " changed by other clients"
                        + (inDoubt == 0 ? "" : "; " + inDoubt + " more keys may have been written"));
        return conflicts;
    }
}
