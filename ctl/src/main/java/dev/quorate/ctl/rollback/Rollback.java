/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.rollback;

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
import dev.quorate.api.text.KeyText;
import dev.quorate.ctl.browse.ImportCommand;
import dev.quorate.ctl.browse.KeySource;
import dev.quorate.ctl.browse.SpaceCheck;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.client.PagedRange;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.rollback.Journal.Direction;
import dev.quorate.ctl.rollback.Plan.Change;
import dev.quorate.ctl.session.Session;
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
 * <p>Each write requires that its key has not changed since that revision. Only the plan's {@link Journal} says which
 * writes are the rollback's own, because another client can leave a key with the same value and version.
 */
final class Rollback {
    /** Follows each remedy that leads to a compaction. */
    static final String AFTER_COMPACTION = ". After a compaction, missing keys may need --include-doubtful";

    private static final int COMPARES_MAX = 128;
    private static final int BYTES_MAX = 1 << 20;
    private static final String LEASE_EXPIRED = "its lease has expired";
    private static final List<String> VERBS = List.of("restore", "change", "delete");

    /** @param withDoubtful whether to write keys in doubt that are in the expected state */
    record Mode(boolean dryRun, boolean undo, boolean withDoubtful) {}

    private final Session session;
    private final Console console;
    private final Client client;
    private final PagedRange current;
    private final SpaceCheck space;
    private final boolean dryRun;
    private final boolean undo;
    private final boolean withDoubtful;
    /** Positions in the plan of the changes to write. */
    private final BitSet selected = new BitSet();
    /** Positions of the selected changes whose key has expired since the plan was saved. */
    private final BitSet expired = new BitSet();
    /** Positions of the changes that were skipped because another client may have written their key last. */
    private final BitSet doubtful = new BitSet();
    /** Changes that were written, or listed in a dry run, by verb. */
    private final long[] counts = new long[VERBS.size()];

    private final List<Change> batch = new ArrayList<>();
    private final Map<Long, Boolean> liveLeases = new HashMap<>();
    private @Nullable Change largest;
    private @Nullable Change largestUndo;
    private int planned;
    private int batchStart;
    private long batchBytes;
    private int batchCompares;
    private long leased;
    private long conflicts;
    /** Whether an old value stays missing because of its lease. */
    private boolean withheld;
    /** Whether a key has its old value through a later write. */
    private boolean alreadyBack;
    /** Keys that an undo finds unchanged, although the rollback has sent a transaction for them. */
    private long unsettled;
    /** Changes of this run's transaction with an unknown outcome. */
    private long inFlight;

    Rollback(Session session, Console console, Client client, PagedRange current, Mode mode) {
        this.session = session;
        this.space = new SpaceCheck(session, client, console);
        this.console = console;
        this.client = client;
        this.current = current;
        this.dryRun = mode.dryRun();
        this.undo = mode.undo();
        this.withDoubtful = mode.withDoubtful();
    }

    /** Selects the differences between a source and the cluster, and passes them to a new plan. */
    void compare(KeySource source, boolean onlyDeleted, boolean withLeases, Plan.Sink plan) throws IOException {
        KeySource now = KeySource.of(current);
        Progress progress = new Progress(console, "compare");
        for (long done = 0; source.head() != null || now.head() != null; progress.update(++done, 0)) {
            boolean first = now.head() == null
                    || (source.head() != null
                            && source.head().key().compareTo(now.head().key()) < 0);
            Bytes key =
                    Objects.requireNonNull(first ? source.head() : now.head()).key();
            Change change = new Change(planned, now.take(key), source.take(key));
            if (looksSame(change.before(), change.after()) || (onlyDeleted && exists(change.before()))) {
                alreadyBack |= looksSame(change.before(), change.after())
                        && change.before().modRevision() != change.after().modRevision();
            } else if (!exists(change.after()) && change.before().lease() != 0) {
                leased++;
                print("skip", key, ": it has a lease, and expires with it");
            } else if (hasExpired(change.after())) {
                skipLeased(key, LEASE_EXPIRED);
            } else if (change.after().lease() != 0 && !withLeases) {
                skipLeased(key, "it had a lease that is still alive; --with-leases restores it");
            } else {
                plan.accept(change);
                select(change);
                planned++;
            }
        }
        progress.end();
    }

    /**
     * Selects the changes of an existing plan that are still to be made, or to be undone.
     *
     * @param revision see {@link Plan#revision}
     */
    void compare(Plan plan, long revision) throws IOException {
        KeySource now = KeySource.of(current);
        Deletions deletions = deletions(plan.header.range(), revision, current.revision());
        Progress progress = new Progress(console, "compare");
        Direction rollback = plan.journal.rollback;
        plan.passTo(change -> {
            KeyValue found = now.take(change.before().key());
            long written = rollback.revision(change);
            boolean open = undo ? written > 0 || rollback.isInDoubt(change) : written == 0;
            if (open && direction(plan).revision(change) == 0) {
                if (!looksSame(found, directed(change).after())) {
                    decide(plan, change, found, Math.max(revision, written), deletions);
                } else if (undo && written == 0 && !plan.isFromFormat1()) {
                    unsettled++;
                }
            }
            progress.update(++planned, 0);
        });
        progress.end();
    }

    /**
     * Selects or skips a change whose key differs from its goal.
     *
     * @param since revision after which any write of the key is another client's, unless the change is in doubt
     */
    private void decide(Plan plan, Change original, KeyValue found, long since, Deletions deletions) {
        Change change = directed(original);
        KeyValue expected = change.before();
        boolean unowned = undo && plan.journal.rollback.isInDoubt(change);
        String doubt = unowned ? "the plan does not record who wrote it last" : "";
        boolean unchanged;
        if (!exists(found)) {
            long put = deletions.lastPut(found.key());
            if (put < 0) { // a deletion proves a later put only if the key is known to have been missing
                put = unowned || exists(expected) || plan.isFromFormat1() ? 0 : -put;
            }
            // The revision of format 1 can precede the mistake, and other writes before the plan was saved.
            boolean undated = plan.isFromFormat1() && !undo && !exists(expected);
            unchanged = (!exists(expected) || hasExpired(expected)) && (put <= since || undated);
            if (undated && put > since && put != original.after().modRevision()) {
                doubt = "the plan does not record whether it was saved before or after the key's last deletion";
            } else if (!unowned && !deletions.covers(since)) {
                doubt = "the history that would show a deletion by another client is compacted or unreadable";
            }
        } else if (unowned) {
            unchanged = isResultOf(original, found);
        } else {
            unchanged = undo ? found.modRevision() == since && looksSame(found, expected) : found.equals(expected);
        }
        if (direction(plan).isFinished()
                && !(unchanged && (unowned || direction(plan).wasLeft(change)))) {
            return; // a finished plan is opened again only for its keys in doubt
        }
        if (hasExpired(change.after())) {
            skipLeased(found.key(), LEASE_EXPIRED);
        } else if (!unchanged) {
            conflict(change, "");
        } else if (!doubt.isEmpty() && !withDoubtful) {
            doubtful.set(change.position());
            print("skip", found.key(), ": " + doubt);
        } else {
            expired.set(change.position(), !exists(found) && exists(expected));
            select(new Change(change.position(), found, change.after()));
        }
    }

    Deletions deletions(KeyRange range, long firstExclusive, long last) {
        return new Deletions(session, client, range, firstExclusive, last);
    }

    Direction direction(Plan plan) {
        return undo ? plan.journal.undo : plan.journal.rollback;
    }

    private Change directed(Change change) {
        return undo ? change.reversed() : change;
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

    /** Returns whether a key is as the change would leave it, which does not prove that the change was written. */
    private static boolean isResultOf(Change change, KeyValue found) {
        return looksSame(found, change.after())
                && (!exists(found) || found.version() == change.before().version() + 1);
    }

    private void select(Change change) {
        selected.set(change.position());
        if (startsBatch(change)) {
            space.endTransaction();
        }
        space.add(change.after().key(), SpaceCheck.stored(change.before()), SpaceCheck.stored(change.after()));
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
        boolean full = batchBytes + bytes > BYTES_MAX
                || batchCompares + compares > COMPARES_MAX
                || change.position() - batchStart >= Journal.SPAN;
        batchStart = full || batchCompares == 0 ? change.position() : batchStart;
        batchBytes = bytes + (full ? 0 : batchBytes);
        batchCompares = compares + (full ? 0 : batchCompares);
        return full;
    }

    long storeBytes() {
        return space.bytes();
    }

    /** Returns why the selected changes do not fit the quotas, or null. */
    SpaceCheck.@Nullable Shortage shortage() {
        return space.shortage(largestUndo == null ? 0 : SpaceCheck.stored(largestUndo.after()));
    }

    private static long size(KeyValue state) {
        return 4L * state.key().length() + state.value().length(); // guard and read repeat the key
    }

    private String count(Change change) {
        int verb = !exists(change.before()) ? 0 : exists(change.after()) ? 1 : 2;
        counts[verb]++;
        return VERBS.get(verb);
    }

    private void conflict(Change change, String alternative) {
        conflicts++;
        print("skip", change.after().key(), ": another client has changed it" + alternative);
    }

    private void skipLeased(Bytes key, String reason) {
        leased++;
        withheld = true;
        print("skip", key, ": " + reason);
    }

    private void print(String verb, Bytes key, String reason) {
        console.out().println(verb + " " + KeyText.of(key) + reason);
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
                        failure + KeyText.of(change.after().key()) + ": " + ErrorText.of(e)
                                + "; no key was written. Roll back prefixes without that key, or remove the cause and run `"
                                + next + "`" + (e.is(EtcdError.NO_SPACE) ? AFTER_COMPACTION : ""));
            }
        }
    }

    /** Returns whether no key differs, not even one that is skipped. */
    boolean foundNothing() {
        return isEmpty() && leased + conflicts == 0;
    }

    /** Returns whether leases have prevented the whole rollback. */
    boolean isInVain() {
        return withheld && !alreadyBack && Arrays.stream(counts).sum() == 0;
    }

    long conflicts() {
        return conflicts;
    }

    long doubtful() {
        return doubtful.cardinality();
    }

    boolean isEmpty() {
        return selected.isEmpty();
    }

    /** Writes the selected changes, and records the end of the run. */
    void apply(Plan plan) throws IOException {
        Progress progress = new Progress(console, "rollback");
        Direction journal = direction(plan);
        batchStart = 0;
        batchBytes = 0;
        batchCompares = 0;
        plan.passTo(original -> {
            int position = original.position();
            if (selected.get(position)) {
                Change change = directed(original);
                if (expired.get(position)) {
                    change = new Change(
                            position, KeySource.missing(change.after().key()), change.after());
                }
                if (startsBatch(change)) {
                    write(batch, journal);
                    batch.clear();
                    progress.update(position, planned);
                }
                batch.add(change);
            }
        });
        write(batch, journal);
        progress.end();
        journal.recordLeft(doubtful);
        journal.recordFinished(withDoubtful || doubtful() + unsettled == 0);
    }

    /** Writes in one transaction. Repeats it without the keys that have changed, or in halves if it exceeds a limit. */
    private void write(List<Change> changes, Direction journal) throws IOException {
        if (changes.isEmpty()) {
            return;
        }
        journal.recordSent(changes);
        TxnResponse response;
        try {
            response = client.txn(request(changes));
        } catch (EtcdException e) {
            if (e.isOutcomeUnknown() && (e.is(EtcdError.NO_SPACE) || !ImportCommand.isRejection(e))) {
                inspect(changes, journal, e);
                throw e;
            }
            journal.recordRejected(changes);
            boolean leaseEnded = e.is(EtcdError.LEASE_NOT_FOUND);
            if (leaseEnded && changes.size() == 1) {
                skipLeased(changes.get(0).after().key(), LEASE_EXPIRED);
            } else if (changes.size() > 1 && (leaseEnded || ImportCommand.isLimit(e)) && !e.is(EtcdError.NO_SPACE)) {
                write(changes.subList(0, changes.size() / 2), journal);
                write(changes.subList(changes.size() / 2, changes.size()), journal);
            } else {
                throw e;
            }
            return;
        }
        if (response.succeeded()) {
            changes.forEach(this::count);
            journal.recordWritten(changes, response.header().revision());
            return;
        }
        journal.recordRejected(changes);
        List<Change> rest = new ArrayList<>();
        for (int i = 0; i < changes.size(); i++) {
            Change change = changes.get(i);
            if (changes.size() > 1
                    && isUnchanged(change, (RangeResponse) response.responses().get(i))) {
                rest.add(change);
            } else {
                conflict(change, journal.isInDoubt(change) ? ", or a delayed transaction of this plan" : "");
            }
        }
        write(rest, journal);
    }

    /** Returns whether a key still meets the guard of its change. */
    private boolean isUnchanged(Change change, RangeResponse read) {
        KeyValues found = read.kvs();
        return exists(change.before())
                ? !found.isEmpty() && found.get(0).modRevision() <= current.revision()
                : found.isEmpty();
    }

    /**
     * Reads one key of a transaction with an unknown outcome. The changes count if that key has its new state, but they
     * stay in doubt. Only a transaction that is over, as after {@code NO_SPACE}, can be shown to have had no effect.
     */
    private void inspect(List<Change> changes, Direction journal, EtcdException failure) throws IOException {
        Change first = changes.get(0);
        Bytes key = first.after().key();
        inFlight = changes.size();
        try {
            RangeResponse read = client.range(RangeRequest.of(key));
            Deletions deletions = deletions(
                    KeyRange.single(key), current.revision(), read.header().revision());
            if (isResultOf(
                    first,
                    read.kvs().isEmpty() ? KeySource.missing(key) : read.kvs().get(0))) {
                changes.forEach(this::count);
                inFlight = 0;
            } else if (failure.is(EtcdError.NO_SPACE)
                    && isUnchanged(first, read)
                    && deletions.covers(current.revision())
                    && deletions.isEmpty()) {
                journal.recordRejected(changes);
                inFlight = 0;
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

    /** Prints the counts, and warns of what the run could not rule out. */
    void report() {
        console.out()
                .println((dryRun ? "would restore " : "restored ") + counts[0] + " keys, "
                        + (dryRun ? "change " : "changed ") + counts[1] + (dryRun ? ", delete " : ", deleted ")
                        + counts[2] + "; skipped " + leased + " with a lease, " + conflicts
                        + " changed by other clients"
                        + (doubtful.isEmpty() ? "" : ", " + doubtful() + " in doubt")
                        + (inFlight == 0 ? "" : "; " + inFlight + " more keys may have been written"))
                .flush();
        if (unsettled > 0) {
            console.err()
                    .println(
                            "warning: " + unsettled + " keys need no undo now, but a transaction of the rollback got no"
                                    + " response and can still be applied to them");
        }
    }
}
