/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.Events;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The events of a group of watchers, split into batches. Watchers with the same {@link EventVariant} share them.
 * Confined to the dispatcher.
 */
final class EventBatches {
    private final List<ChangeEvent> events;
    private final Needs needs;
    private final @Nullable List<Batch>[] byVariant;
    private long unreadRevision = Long.MAX_VALUE;
    private boolean tooLarge;

    /** Whether the puts of a revision that is too large were read, for watchers that filter out deletions. */
    private boolean putsRead;

    /**
     * The events of one response.
     *
     * @param bytes their size in the encoded response
     * @param revisions number of revisions that have events
     * @param holders number of places in queues that refer to the batch
     */
    record Batch(Events events, long bytes, long firstRevision, int revisions, AtomicInteger holders) {
        Batch(Events events, long bytes, long firstRevision, int revisions) {
            this(events, bytes, firstRevision, revisions, new AtomicInteger());
        }
    }

    /** Forms of events that the watchers of a group need. */
    record Needs(boolean plain, boolean previous, boolean previousOfDeletes) {}

    @SuppressWarnings({"unchecked", "rawtypes"}) // Java has no generic array creation
    EventBatches(List<ChangeEvent> events, Needs needs) {
        this.events = events;
        this.needs = needs;
        this.byVariant = new List[EventVariant.COUNT];
    }

    /**
     * Encodes the events and reads previous values, so that {@link #of} is fast and reads no storage. Previous values
     * can be far larger than the changes, so reading may stop early: see {@link #unreadRevision}.
     *
     * @param fromRevision first revision of which a watcher needs previous values
     * @param readBytes size of the events with previous values that were read for other groups and are still in memory
     * @param passBytesMax size after which no further revision is begun
     * @param revisionBytesMax limit for a single revision
     * @return {@code readBytes} plus what was read now
     */
    long prepare(long fromRevision, long readBytes, long passBytesMax, long revisionBytesMax) {
        if (needs.plain) {
            events.forEach(ChangeEvent::plain);
        }
        long total = readBytes;
        long before = total;
        long revision = 0;
        for (int i = 0; needs.previous && i < events.size(); i++) {
            ChangeEvent event = events.get(i);
            if (event.change.main() != revision) {
                revision = event.change.main();
                before = total;
            }
            if (revision < fromRevision || (event.change.type() == EventType.DELETE && !needs.previousOfDeletes)) {
                continue;
            }
            boolean reads = event.needsRead();
            if (reads && (before >= passBytesMax || total - before > revisionBytesMax)) {
                unreadRevision = revision;
                tooLarge = before < passBytesMax;
                putsRead = tooLarge && needs.previousOfDeletes && readPuts(revision, revisionBytesMax);
                break;
            }
            int length = event.withPrevious().length();
            total += reads ? length : 0;
        }
        return total;
    }

    private boolean readPuts(long revision, long bytesMax) {
        long bytes = 0;
        for (ChangeEvent event : events) {
            if (event.change.main() == revision && event.change.type() == EventType.PUT) {
                if (bytes > bytesMax) {
                    return false;
                }
                bytes += event.withPrevious().length();
            }
        }
        return true;
    }

    /** Returns the first revision that {@link #of} leaves out for a variant; {@link Long#MAX_VALUE} for none. */
    long unreadRevision(int variant) {
        if (!EventVariant.hasPrevious(variant)) {
            return Long.MAX_VALUE;
        }
        return putsRead && !EventVariant.includes(variant, EventType.DELETE) ? unreadRevision + 1 : unreadRevision;
    }

    /** Returns whether a watcher can never get the unread revision, because its previous values exceed the limit. */
    boolean isTooLargeFor(Watcher watcher) {
        return tooLarge && watcher.nextRevision == unreadRevision && unreadRevision(watcher.variant) == unreadRevision;
    }

    /**
     * Returns the batches for a watcher.
     *
     * @param variant the {@link EventVariant} of the watcher
     * @param fromRevision the first revision that it needs
     * @param revisionsMax maximum number of revisions in a batch
     * @return the batches; empty if no event matches
     */
    List<Batch> of(int variant, long fromRevision, int revisionsMax) {
        if (events.isEmpty()) {
            return List.of();
        }
        if (fromRevision > events.get(0).change.main()) {
            return split(variant, fromRevision, revisionsMax);
        }
        List<Batch> batches = byVariant[variant];
        if (batches == null) {
            batches = split(variant, fromRevision, revisionsMax);
            byVariant[variant] = batches;
        }
        return batches;
    }

    private List<Batch> split(int variant, long fromRevision, int revisionsMax) {
        List<Batch> batches = new ArrayList<>(1);
        List<Bytes> encoded = new ArrayList<>();
        long firstRevision = 0;
        long lastRevision = 0;
        int revisions = 0;
        for (ChangeEvent event : events) {
            long revision = event.change.main();
            if (revision >= unreadRevision(variant)) {
                break;
            }
            if (revision < fromRevision || !EventVariant.includes(variant, event.change.type())) {
                continue;
            }
            if (revision != lastRevision) {
                if (revisions == revisionsMax) {
                    batches.add(batch(encoded, firstRevision, revisions));
                    encoded = new ArrayList<>();
                    revisions = 0;
                }
                if (revisions == 0) {
                    firstRevision = revision;
                }
                revisions++;
                lastRevision = revision;
            }
            encoded.add(EventVariant.hasPrevious(variant) ? event.withPrevious() : event.plain());
        }
        if (!encoded.isEmpty()) {
            batches.add(batch(encoded, firstRevision, revisions));
        }
        return batches;
    }

    private static Batch batch(List<Bytes> encoded, long firstRevision, int revisions) {
        long bytes = 0;
        for (Bytes event : encoded) {
            bytes += encodedSize(event);
        }
        return new Batch(Events.ofEncoded(encoded), bytes, firstRevision, revisions);
    }

    /** Returns the size of an event as a field of a response. */
    static long encodedSize(Bytes event) {
        return 1L + ProtoWriter.varintSize(event.length()) + event.length();
    }
}
