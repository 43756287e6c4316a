/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.WatchResponse;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Response to a shared watcher, with the range of its revisions.
 *
 * @param first revision of the first event; without events, the revision after that of the header
 * @param next revision after that of the last event; without events, the revision after that of the header
 * @param bytes size of the response
 * @param holders number of places in queues that refer to its events
 */
record WatchBatch(WatchResponse response, long first, long next, long bytes, AtomicInteger holders) {
    private WatchBatch(WatchResponse response, long first, long next) {
        this(response, first, next, WatchMessages.sizeMax(response), new AtomicInteger());
    }

    static WatchBatch of(WatchResponse response) {
        Events events = response.events();
        long after = response.header().revision() + 1;
        return events.isEmpty()
                ? new WatchBatch(response, after, after)
                : new WatchBatch(
                        response,
                        events.getFirst().kv().modRevision(),
                        events.getLast().kv().modRevision() + 1);
    }

    /** Returns the events from a revision on. */
    Events eventsFrom(long revision) {
        Events events = response.events();
        if (revision <= first) {
            return events;
        }
        int skipped = 0;
        while (skipped < events.size() && events.get(skipped).kv().modRevision() < revision) {
            skipped++;
        }
        List<Bytes> rest = events.encoded().subList(skipped, events.size());
        return Events.ofEncoded(rest);
    }
}
