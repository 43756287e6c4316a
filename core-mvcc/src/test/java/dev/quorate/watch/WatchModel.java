/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.seed.Tally;
import dev.quorate.mvcc.Change;
import dev.quorate.mvcc.RevisionChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Model of a watch stream. For each watcher, it stores the request and the next revision, and calculates the expected
 * events from a list of all changes. Fails at the first response that is not allowed.
 */
final class WatchModel {
    /** The published revision at the time of the create request is not known. */
    static final long UNKNOWN = -1;

    /** The conditional rules. */
    enum Check {
        STREAM_PROGRESS,
        WATCHER_PROGRESS,
        INVALID_REQUEST,
        CHOSEN_ID,
        COMPACTED,
        CANCELED,
        FRAGMENT,
        WHOLE_REVISION,
        PREVIOUS_VALUE,
        PREVIOUS_VALUE_COMPACTED,
        NOTHING_MISSING
    }

    private final Tally<Check> tally;
    private final FakeHistory history;
    private final int batchRevisionsMax;
    private final long shareBytes;

    /** Create requests without a response, in order. */
    private final List<WatchCreateRequest> pendingRequests = new ArrayList<>();

    /** Published revision at the time of each of these requests. */
    private final List<Long> publishedAtRequest = new ArrayList<>();

    /** Whether the start revision was compacted at that time. */
    private final List<Boolean> compactedAtRequest = new ArrayList<>();

    final Map<Long, WatcherState> watchers = new TreeMap<>();

    /** Number of cancel requests without a response. Cancel requests for unknown watchers never get one. */
    private final Map<Long, Integer> cancels = new TreeMap<>();

    /** A watcher from the point of view of the client. */
    static final class WatcherState {
        final WatchCreateRequest request;
        long next;
        boolean ended;
        boolean startCompacted;
        boolean inFragment;
        int fragmentEvents;

        /** Revision in the header of its last response with events or progress. */
        long headerRevision;

        WatcherState(WatchCreateRequest request, long next) {
            this.request = request;
            this.next = next;
        }
    }

    WatchModel(FakeHistory history, int batchRevisionsMax) {
        this(history, batchRevisionsMax, Long.MAX_VALUE, new Tally<>(Check.class));
    }

    WatchModel(FakeHistory history, int batchRevisionsMax, long shareBytes, Tally<Check> tally) {
        this.tally = tally;
        this.shareBytes = shareBytes;
        this.history = history;
        this.batchRevisionsMax = batchRevisionsMax;
    }

    void created(WatchCreateRequest request, long published) {
        pendingRequests.add(request);
        publishedAtRequest.add(published);
        compactedAtRequest.add(request.startRevision() > 0 && request.startRevision() < history.compactRevision());
    }

    void canceled(long id) {
        cancels.merge(id, 1, Integer::sum);
    }

    boolean isAnswered() {
        return pendingRequests.isEmpty();
    }

    void take(WatchResponse response) {
        if (response.created()) {
            takeCreated(response);
        } else if (response.watchId() == -1) {
            assertThat(response.events()).isEmpty();
            for (WatcherState watcher : watchers.values()) {
                if (tally.applies(Check.STREAM_PROGRESS, !watcher.ended)) {
                    assertThat(expected(watcher, response.header().revision())).isEmpty();
                    takeHeader(response, watcher);
                }
            }
        } else {
            WatcherState watcher = Objects.requireNonNull(watchers.get(response.watchId()), "unknown watcher");
            if (response.canceled()) {
                takeCanceled(response, watcher);
            } else {
                assertThat(watcher.ended || watcher.startCompacted).isFalse();
                takeEvents(response, watcher);
            }
        }
    }

    private void takeCreated(WatchResponse response) {
        WatchCreateRequest request = pendingRequests.remove(0);
        long published = publishedAtRequest.remove(0);
        boolean startCompacted = compactedAtRequest.remove(0);
        if (published == UNKNOWN) {
            published = response.header().revision();
        }
        assertThat(response.header().revision()).isEqualTo(published);
        assertThat(response.events()).isEmpty();
        if (request.startRevision() < 0
                || request.range().isEmpty()
                || (request.watchId() != 0 && watchers.containsKey(request.watchId()))) {
            tally.count(Check.INVALID_REQUEST);
            assertThat(response.watchId()).isEqualTo(-1);
            assertThat(response.canceled()).isTrue();
            assertThat(response.cancelReason()).isNotEmpty();
            assertThat(response.compactRevision()).isZero();
            return;
        }
        if (shareBytes < 100_000 && response.canceled()) {
            assertThat(response.cancelReason()).isEqualTo("etcdserver: too many requests");
            return;
        }
        assertThat(response.canceled()).isFalse();
        assertThat(response.cancelReason()).isEmpty();
        assertThat(watchers).doesNotContainKey(response.watchId());
        if (tally.applies(Check.CHOSEN_ID, request.watchId() != 0)) {
            assertThat(response.watchId()).isEqualTo(request.watchId());
        }
        WatcherState watcher =
                new WatcherState(request, request.startRevision() == 0 ? published + 1 : request.startRevision());
        watcher.startCompacted = startCompacted;
        watchers.put(response.watchId(), watcher);
    }

    /** Checks that a watcher has missed nothing before a revision that really exceeds the share. */
    private void takeTooLarge(WatchResponse response, WatcherState watcher) {
        long revision = response.compactRevision() - 1;
        assertThat(watcher.request.prevKv()).isTrue();
        assertThat(expected(watcher, revision - 1)).isEmpty();
        long bytes = 0;
        for (Change change : history.all.get((int) revision - 2).changes()) {
            Bytes before = history.recordEver(change.key(), revision - 1);
            bytes += 16 + change.record().length() + (before == null ? 0 : before.length());
        }
        assertThat(bytes).isGreaterThan(shareBytes);
        watcher.ended = true;
    }

    private void takeCanceled(WatchResponse response, WatcherState watcher) {
        if (response.cancelReason().contains("previous values")) {
            takeTooLarge(response, watcher);
            return;
        }
        assertThat(response.cancelReason()).isEmpty();
        assertThat(response.events()).isEmpty();
        if (tally.applies(Check.COMPACTED, response.compactRevision() != 0)) {
            assertThat(watcher.ended).isFalse();
            assertThat(response.header().revision()).isZero();
            assertThat(response.compactRevision())
                    .isGreaterThan(watcher.next)
                    .isLessThanOrEqualTo(history.compactRevision());
            watcher.ended = true;
        } else {
            tally.count(Check.CANCELED);
            assertThat(cancels.merge(response.watchId(), -1, Integer::sum)).isNotNegative();
            watchers.remove(response.watchId());
        }
    }

    private void takeEvents(WatchResponse response, WatcherState watcher) {
        long revision = response.header().revision();
        takeHeader(response, watcher);
        if (tally.applies(Check.WATCHER_PROGRESS, response.events().isEmpty())) {
            assertThat(watcher.request.progressNotify()).isTrue();
            assertThat(revision).isGreaterThanOrEqualTo(watcher.request.startRevision());
            assertThat(expected(watcher, revision)).isEmpty();
            return;
        }
        List<Change> expected = expected(watcher, Long.MAX_VALUE);
        int from = watcher.inFragment ? watcher.fragmentEvents : 0;
        assertThat(expected)
                .hasSizeGreaterThanOrEqualTo(from + response.events().size());
        for (int i = 0; i < response.events().size(); i++) {
            check(response.events().get(i), expected.get(from + i), watcher.request.prevKv());
        }
        assertThat(response.events().stream()
                        .map(event -> event.kv().modRevision())
                        .distinct()
                        .count())
                .isLessThanOrEqualTo(batchRevisionsMax);
        int received = from + response.events().size();
        long last = expected.get(received - 1).main();
        assertThat(revision).isGreaterThanOrEqualTo(last);
        watcher.inFragment = response.fragment();
        watcher.fragmentEvents = received;
        if (tally.applies(Check.FRAGMENT, response.fragment())) {
            assertThat(watcher.request.fragment()).isTrue();
            return;
        }
        if (tally.applies(Check.WHOLE_REVISION, received < expected.size())) {
            assertThat(expected.get(received).main())
                    .as("all events of a revision together")
                    .isGreaterThan(last);
        }
        watcher.next = last + 1;
    }

    /** Checks that headers never go back. A client resumes after the revision of a progress notification. */
    private void takeHeader(WatchResponse response, WatcherState watcher) {
        assertThat(response.header().revision()).isBetween(watcher.headerRevision, history.revision());
        watcher.headerRevision = response.header().revision();
    }

    private void check(Event event, Change change, boolean prevKv) {
        assertThat(event.type()).isEqualTo(change.type());
        assertThat(event.kv()).isEqualTo(KeyValue.decode(change.record()));
        Bytes before = history.recordEver(change.key(), change.main() - 1);
        KeyValue previous = event.prevKv();
        if (previous != null) {
            tally.count(Check.PREVIOUS_VALUE);
            assertThat(prevKv).isTrue();
            assertThat(before).isNotNull();
            assertThat(previous.encode()).isEqualTo(before);
        } else if (tally.applies(Check.PREVIOUS_VALUE_COMPACTED, prevKv && before != null)) {
            assertThat(change.main() - 1).isLessThan(history.compactRevision());
        }
    }

    /** Returns the events that a watcher still has to receive, up to a revision. */
    List<Change> expected(WatcherState watcher, long upTo) {
        WatchCreateRequest request = watcher.request;
        KeyRange range = request.range().key().isEmpty()
                ? new KeyRange(KeyRange.FROM_KEY, request.range().end())
                : request.range();
        List<Change> changes = new ArrayList<>();
        synchronized (history) {
            for (int i = (int) Math.max(0, watcher.next - 2); i < history.all.size(); i++) {
                RevisionChanges revision = history.all.get(i);
                if (revision.revision() > upTo) {
                    break;
                }
                for (Change change : revision.changes()) {
                    WatchFilter filter = change.type() == EventType.PUT ? WatchFilter.NO_PUT : WatchFilter.NO_DELETE;
                    if (range.contains(change.key()) && !request.filters().contains(filter)) {
                        changes.add(change);
                    }
                }
            }
        }
        return changes;
    }
}
