/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.SortOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Follows the keys that one client has in one {@link KeyQueue}, and reports when their {@link Role} is granted. All of
 * them share one {@link QueueWindow}, one watcher and each read, so traffic grows linearly with them. Thread-safe.
 *
 * <p>The watcher gets all deletions of the queue in their order. It shows that the keys ahead are gone while the own
 * one exists, so a hand-over needs no request. A client's only waiter far from the front watches just itself and one
 * key ahead, so that a deletion reaches few clients however many wait.
 *
 * <p>The watcher alone cannot prove that a key still exists. Its events may arrive late, so a key that is granted after
 * a long wait is read once more. Also, a restore of the cluster can remove the key but keep its lease, and a watcher
 * behind a proxy does not notice the restore. Nor does an event show that the lease of an overwritten key has ended. So
 * a queue with waiters is read as often as their leases are renewed.
 */
final class SharedQueue {
    /** Most keys ahead of a lock's key that is near the front. */
    static final int AHEAD_MAX = 8;

    /** The same for a reader, ahead of which many others may hold. */
    private static final int READERS_AHEAD_MAX = 64;

    /** With more keys of this client, the window outlasts the waiters, and a new key reads only this many. */
    private static final int CROWD = 8;

    /** With more claims about to write their keys, a write reads no queue, which the member would sort for each. */
    private static final int ENTERING_MAX = 64;

    /** Age up to which a read of the own key confirms a grant. */
    private static final long RECENT_NANOS = 100_000_000;

    private final Services services;
    private final ClaimPool pool;
    private final Turns.Place turns;
    private final Attempts work;
    private final WorkLog log;
    private final Participants participants;
    private final Steps steps = new Steps(this::fail);
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final AtomicInteger members = new AtomicInteger(); // negative once the last one has left
    private volatile int keyCount; // written by the steps, to which all fields below are confined
    private final QueueWindow window = new QueueWindow();
    private final Map<Bytes, Place> places = new LinkedHashMap<>();
    private final NavigableSet<Place> waiting = new TreeSet<>(Comparator.comparingLong(Place::created)
            .thenComparing(place -> place.own().key()));
    private final Set<Place> unanswered = new LinkedHashSet<>();
    private final Map<Role, CompletableFuture<Boolean>> probes = new LinkedHashMap<>(); // for the next read
    private @Nullable Read reading;
    private boolean readsAll; // whether the next read must not rely on the window
    private @Nullable CompletableFuture<?> watcher;
    private @Nullable Bytes watchedMarker;
    private int watcherFailures; // since the last periodic read
    private long checkNanos;
    private boolean timed;

    /** A read that decides for the keys and probes that were there before it was sent. */
    private static final class Read {
        final List<Place> asked;
        final Set<Place> holders; // the response may be older than any later grant
        final Map<Role, CompletableFuture<Boolean>> probes;
        final boolean all;

        Read(List<Place> asked, Map<Role, CompletableFuture<Boolean>> probes, boolean all) {
            this.asked = asked;
            holders = asked.stream().filter(place -> place.granted.isDone()).collect(Collectors.toSet());
            this.probes = probes;
            this.all = all;
        }
    }

    SharedQueue(
            Services services,
            ClaimPool pool,
            Turns.Place turns,
            Scheduler scheduler,
            boolean embedded,
            WorkLog log,
            Bytes name) {
        this.services = services;
        this.pool = pool;
        this.turns = turns;
        work = new Attempts(scheduler, embedded, log);
        this.log = log;
        participants = new Participants(name);
        scheduler.afterFullHeap(this::restart, closed);
    }

    /** Drops what is in flight after a {@link FullHeap}. The waiting claims end by themselves. */
    private void restart() {
        submit(() -> {
            if (reading != null) {
                reading.probes.values().forEach(probe -> probe.complete(true)); // the write then decides
            }
            reading = null;
            timed = false;
            window.clear();
            stopWatcher();
        });
    }

    /** Returns the place of one more claim, or null if the last one has left. That runs the first one's action. */
    @Nullable
    Place join(Role role, Runnable onClose) {
        int before = members.getAndUpdate(count -> count < 0 ? count : count + 1);
        if (before == 0) {
            var _ = closed.thenRun(onClose);
        }
        return before < 0 ? null : new Place(role);
    }

    /** One claim in the queue, from before the write of its key until its end. Callbacks must not block. */
    final class Place {
        /** Completes with the key, and a revision at which it was granted. */
        final CompletableFuture<RangeResponse> granted = new CompletableFuture<>();

        /** Completes when the key is known to wait, and at the latest after {@link #granted}. */
        final CompletableFuture<Void> answered = new CompletableFuture<>();

        /**
         * Completes when a waiting key is gone, or a held one is no longer granted. Fails if the queue cannot be
         * followed.
         */
        final CompletableFuture<Void> lost = new CompletableFuture<>();

        final Role role;

        private @Nullable KeyValue own;
        private boolean waits;
        private ResponseHeader read = ResponseHeader.ofRevision(0); // the last one that has shown the key
        private long readNanos;
        private boolean left;

        private Place(Role role) {
            this.role = role;
        }

        private KeyValue own() {
            return Objects.requireNonNull(own);
        }

        private long created() {
            return own().createRevision();
        }

        /** Returns the revision of the last read that has shown the key. Valid once the key is granted. */
        long readRevision() {
            return read.revision();
        }

        /** Returns the read for the transaction that writes the key. */
        RangeRequest tail(Bytes key) {
            return members.get() - keyCount > ENTERING_MAX
                    ? RangeRequest.of(key)
                    : latest(0, keyCount > CROWD ? CROWD : pageSize(role));
        }

        /** Returns the participants of the {@link #tail}, or none if that needs a further read which fails. */
        CompletableFuture<QueueWindow.Page> pageOf(RangeRequest tail, RangeResponse found) {
            return Attempts.start(() -> participants.complete(services.leases(), SharedQueue.this::range, tail, found))
                    .handle((all, failure) ->
                            failure == null ? new QueueWindow.Page(tail, all) : QueueWindow.Page.NONE);
        }

        /**
         * Follows a key that has been written.
         *
         * @param waits if false, only a new read shows that the key waits, since the watcher may be late
         */
        void enter(KeyValue key, QueueWindow.Page page, boolean waits, long checkNanos) {
            submit(() -> {
                if (left) {
                    return;
                }
                own = key;
                this.waits = waits;
                places.put(key.key(), this);
                waiting.add(this);
                boolean blocked = page.blocks(role, created());
                if (window.isOlderThan(page) && !window.extend(page) && blocked && waiting.size() == 1) {
                    window.replace(page);
                }
                noteRead(page.response());
                if (blocked) {
                    answered.complete(null);
                } else {
                    unanswered.add(this);
                }
                SharedQueue.this.checkNanos = checkNanos;
            });
        }

        /** Returns whether a key would be granted, after a transaction that has read the {@link #tail} instead. */
        CompletableFuture<Boolean> admits(QueueWindow.Page page) {
            boolean blocked = page.blocks(role, Long.MAX_VALUE);
            return blocked || page.complete() ? CompletableFuture.completedFuture(!blocked) : ask(true);
        }

        /** Returns whether a key would be granted, by a linearizable read that concurrent callers share. */
        CompletableFuture<Boolean> probe() {
            return ask(false);
        }

        private CompletableFuture<Boolean> ask(boolean trustsWindow) {
            CompletableFuture<CompletableFuture<Boolean>> result = new CompletableFuture<>();
            submit(() -> result.complete(
                    trustsWindow && window.admits(role)
                            ? CompletableFuture.completedFuture(true)
                            : probes.computeIfAbsent(role, _ -> new CompletableFuture<>())));
            return result.thenCompose(shared -> shared);
        }

        /** Called when a holder's own watcher was interrupted, since a restore may have brought back an earlier key. */
        void recheck() {
            // The watcher of a crowd is interrupted too, and one read then serves all.
            submit(() -> readsAll |= watcher == null || places.size() <= CROWD);
        }

        /** Called at the end of the claim. */
        void leave() {
            submit(() -> {
                if (!left) {
                    left = true;
                    remove(this);
                    if (members.updateAndGet(count -> count == 1 ? -1 : count - 1) < 0) {
                        closed.complete(null);
                        work.cancel();
                    }
                }
            });
        }
    }

    private RangeRequest latest(long createRevisionMax, long limit) {
        return participants.request(SortOrder.DESCEND, createRevisionMax, limit);
    }

    /** Returns a number of keys that mostly decides for the latest of them. */
    private static long pageSize(Role role) {
        return 2 + (role.equals(Role.READ) ? READERS_AHEAD_MAX : role.limit() - 1 + AHEAD_MAX);
    }

    private void submit(Runnable change) {
        steps.execute(() -> {
            change.run();
            advance();
        });
    }

    private void remove(Place place) {
        if (place.own != null && places.remove(place.own().key(), place)) {
            waiting.remove(place);
            unanswered.remove(place);
        }
    }

    private void lose(Place place) {
        remove(place);
        place.lost.complete(null);
    }

    /** Fails all that waits. The holders stay, because each watches its own key. */
    private void fail(Throwable failure) {
        Throwable cause = EtcdException.causeOf(failure);
        if (reading != null) {
            reading.probes.values().forEach(probe -> probe.completeExceptionally(cause));
        }
        reading = null;
        readsAll = false;
        probes.values().forEach(probe -> probe.completeExceptionally(cause));
        probes.clear();
        for (Place place : List.copyOf(places.values())) {
            if (!place.granted.isDone()) {
                remove(place);
                place.lost.completeExceptionally(cause);
            }
        }
        window.clear();
        stopWatcher();
    }

    /** Grants and answers what the window decides, and starts the watcher and the read that the rest needs. */
    private void advance() {
        keyCount = places.size();
        if (!waiting.isEmpty()) {
            grant(window.grantedFrom(waiting.first().created()).stream()
                    .map(places::get)
                    .filter(place -> place != null && waiting.remove(place))
                    .toList());
        }
        long blockedFrom = waiting.isEmpty() ? Long.MAX_VALUE : window.blockedFrom();
        boolean undecided = !waiting.isEmpty() && waiting.first().created() < blockedFrom;
        if ((undecided && !window.beginsAtFront()) || (waiting.isEmpty() && places.size() <= CROWD)) {
            window.clear();
            blockedFrom = Long.MAX_VALUE;
        }
        boolean all = readsAll
                || !probes.isEmpty()
                || (undecided && window.spans(waiting.first().created()));
        for (Place place : blockedFrom == Long.MAX_VALUE ? List.<Place>of() : List.copyOf(unanswered)) {
            if (place.created() >= blockedFrom && place.waits) {
                answer(place);
            } else if (place.created() >= blockedFrom) {
                all = true;
            }
        }
        watch();
        checkLater();
        if (reading == null && (all || undecided) && !(places.isEmpty() && probes.isEmpty())) {
            read(all);
        }
    }

    private void answer(Place place) {
        unanswered.remove(place);
        place.answered.complete(null);
    }

    /** Grants keys, the oldest first. One read confirms those that no recent read has shown. */
    private void grant(List<Place> due) {
        List<Place> unconfirmed = new ArrayList<>();
        for (Place place : due) {
            unanswered.remove(place);
            if (work.nanos() - place.readNanos > RECENT_NANOS || !window.follows(place.readRevision())) {
                unconfirmed.add(place);
            } else {
                report(place, Math.max(place.read.revision(), window.revision()));
            }
        }
        if (unconfirmed.isEmpty()) {
            return;
        }
        RangeRequest request = unconfirmed.size() == 1
                ? RangeRequest.of(unconfirmed.getFirst().own().key())
                : RangeRequest.builder(participants.range())
                        .createRevisions(
                                unconfirmed.getFirst().created(),
                                unconfirmed.getLast().created())
                        .build();
        steps.when(work.repeat(() -> services.kv().range(request)), (found, failure) -> {
            if (failure != null) {
                fail(failure);
                return;
            }
            Set<Place> shown = noteRead(found);
            for (Place place : unconfirmed) {
                if (shown.contains(place)) {
                    report(place, found.header().revision());
                } else {
                    lose(place);
                }
            }
        });
    }

    private void report(Place place, long revision) {
        ResponseHeader then =
                new ResponseHeader(place.read.clusterId(), place.read.memberId(), revision, place.read.raftTerm());
        place.granted.complete(new RangeResponse(then, KeyValues.of(List.of(place.own())), false, 1));
        answer(place);
    }

    /** Returns the places whose keys a response shows with their leases. */
    private Set<Place> noteRead(RangeResponse found) {
        Set<Place> shown = new LinkedHashSet<>();
        for (KeyValue key : found.kvs()) {
            Place place = places.get(key.key());
            if (place != null
                    && key.createRevision() == place.created()
                    && key.lease() == place.own().lease()) {
                shown.add(place);
                if (!place.granted.isDone()) {
                    place.read = found.header();
                    place.readNanos = work.nanos();
                }
            }
        }
        return shown;
    }

    /** Reads backwards from the client's latest key, or from the end for a probe. */
    private void read(boolean all) {
        List<Place> asked =
                places.values().stream().sorted(waiting.comparator()).toList();
        Read read = new Read(asked, new LinkedHashMap<>(probes), all);
        Role role = probes.isEmpty()
                ? asked.getFirst().role
                : probes.keySet().iterator().next();
        long limit = all || window.isEmpty()
                ? pageSize(role) + Math.max(0, asked.size() - 1)
                : CROWD
                        + 2
                                * waiting.stream()
                                        .filter(place -> !window.spans(place.created()))
                                        .count();
        RangeRequest request = latest(probes.isEmpty() ? asked.getLast().created() : 0, limit);
        reading = read;
        readsAll = false;
        probes.clear();
        if (watcherFailures < 2) {
            send(read, request);
        } else {
            steps.after(work.pause(watcherFailures - 2), () -> send(read, request));
        }
    }

    private CompletableFuture<RangeResponse> range(RangeRequest request) {
        return work.track(turns.read(() -> services.kv().range(request)));
    }

    private void send(Read read, RangeRequest request) {
        CompletableFuture<RangeResponse> response = work.repeat(() -> range(request)
                .thenCompose(page -> participants.complete(services.leases(), this::range, request, page)));
        steps.when(response, (found, failure) -> {
            if (reading != read) {
                return;
            } else if (failure != null) {
                fail(failure);
                return;
            }
            QueueWindow.Page page = new QueueWindow.Page(request, found);
            if (read.all || (window.isOlderThan(page) && !window.extend(page))) {
                if (!decides(read, page)) {
                    send(read, latest(request.maxCreateRevision(), 8 * request.limit()));
                    return;
                }
                window.replace(page);
            }
            log.succeeded();
            reading = null;
            conclude(read, page, noteRead(found));
            advance();
        });
    }

    private boolean decides(Read read, QueueWindow.Page page) {
        return page.complete()
                || (read.probes.keySet().stream().allMatch(role -> page.blocks(role, Long.MAX_VALUE))
                        && read.asked.stream()
                                .filter(place -> read.all || waiting.contains(place))
                                .limit(1)
                                .allMatch(place -> page.blocks(place.role, place.created())));
    }

    private void conclude(Read read, QueueWindow.Page page, Set<Place> shown) {
        read.probes.forEach((role, probe) -> probe.complete(!page.blocks(role, Long.MAX_VALUE)));
        long blockedFrom = page.blockedFrom();
        for (Place place : read.asked) {
            boolean blocked = place.created() >= blockedFrom;
            if (!waiting.contains(place)) {
                if (blocked && shown.contains(place) && read.holders.contains(place)) {
                    lose(place); // a restore has brought back an earlier key
                }
            } else if (page.spans(place.created()) && !shown.contains(place)) {
                lose(place);
            } else if (blocked) {
                answer(place);
            }
        }
    }

    /** A key far from the front reads once per TTL, because there may be many such clients. */
    private void checkLater() {
        if (!timed && !waiting.isEmpty()) {
            timed = true;
            steps.after(work.after(watchedMarker == null ? checkNanos : 3 * checkNanos), () -> {
                timed = false;
                watcherFailures = 0;
                readsAll |= !waiting.isEmpty();
                advance();
            });
        }
    }

    private void stopWatcher() {
        Future<?> stopped = watcher;
        watcher = null;
        if (stopped != null) {
            stopped.cancel(false);
        }
    }

    /** Keeps a watcher from the window's revision on, as long as there is a window. */
    private void watch() {
        Place only = waiting.size() == 1 && places.size() <= CROWD ? waiting.first() : null;
        Bytes marker = only == null ? null : window.marker(only.role, only.created());
        if (window.takeRewind() || window.isEmpty() || !Objects.equals(marker, watchedMarker)) {
            stopWatcher();
        }
        if (watcher != null || window.isEmpty()) {
            return;
        }
        CompletableFuture<Object> started = work.track(new CompletableFuture<>());
        watcher = started;
        watchedMarker = marker;
        List<CompletableFuture<Void>> parts = only == null || marker == null
                ? List.of(pool.watchDeletions(
                        participants.range(), window.revision(), deleted -> submit(() -> onDeleted(started, deleted))))
                : List.of(
                        pool.awaitDeletion(marker, window.revision()),
                        pool.awaitDeletion(only.own().key(), window.revision()));
        var _ = started.whenComplete((_, _) -> parts.forEach(part -> part.cancel(false)));
        parts.forEach(part -> steps.when(part, (_, failure) -> onWatcherEnd(started, failure)));
    }

    private void onDeleted(CompletableFuture<?> source, Map<Bytes, Long> deleted) {
        if (!source.isDone()) {
            window.remove(deleted);
            deleted.forEach((key, revision) -> {
                Place place = places.get(key);
                if (place != null && place.created() < revision && waiting.contains(place)) {
                    lose(place);
                }
            });
        }
    }

    private void onWatcherEnd(CompletableFuture<?> source, @Nullable Throwable failure) {
        if (source.isDone()) {
            return;
        } else if (failure != null && watcherFailures++ > 0) {
            if (work.isFinalStop(failure) || !Transients.ofRecipe(failure)) {
                fail(failure);
                return;
            }
            log.failed(failure);
        }
        window.clear();
        readsAll |= failure != null;
        advance();
    }
}
