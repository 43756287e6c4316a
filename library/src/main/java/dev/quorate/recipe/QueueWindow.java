/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The part of a queue that a client has read, without the deletions that it has seen since. Not thread-safe.
 *
 * <p>No key enters a queue ahead of another. So the window has all keys of its part, and at worst some that are gone.
 * If it begins at the front, what it grants is granted in the store too.
 */
final class QueueWindow {
    record Key(Bytes name, long created, Role role) {}

    /**
     * The participants that one read has shown, the oldest first.
     *
     * @param complete whether no participant precedes them
     * @param until the create revision up to which no participant follows them
     */
    record Page(List<Key> keys, boolean complete, long until, RangeResponse response) {
        static final Page NONE = new Page(
                List.of(), false, 0, new RangeResponse(ResponseHeader.ofRevision(0), KeyValues.EMPTY, false, 0));

        /** Takes the response to a request for the latest keys, or for one key. */
        Page(RangeRequest request, RangeResponse found) {
            this(
                    found.kvs().reversed().stream().map(Page::keyOf).toList(),
                    found.kvs().size() < request.limit(),
                    request.maxCreateRevision() == 0 ? found.header().revision() : request.maxCreateRevision(),
                    found);
        }

        long revision() {
            return response.header().revision();
        }

        private static Key keyOf(KeyValue key) {
            return new Key(key.key().compact(), key.createRevision(), Role.of(key.key()));
        }

        /** Returns whether these keys keep a key with this role and create revision from being granted. */
        boolean blocks(Role role, long created) {
            return !role.isGranted(keys.stream()
                    .takeWhile(key -> key.created < created)
                    .map(Key::role)
                    .toList());
        }

        boolean spans(long created) {
            return complete || keys.getFirst().created <= created;
        }

        long blockedFrom() {
            return QueueWindow.blockedFrom(keys);
        }
    }

    private final List<Key> keys = new ArrayList<>(); // the oldest first
    private boolean beginsAtFront;
    private long until; // 0 if there is no window
    private long revision; // up to which all deletions are applied
    private long mixedUntil; // the deletions up to it are applied to the older keys, but not yet to the later ones
    private boolean rewound;

    boolean isEmpty() {
        return until == 0;
    }

    boolean beginsAtFront() {
        return beginsAtFront;
    }

    long revision() {
        return revision;
    }

    boolean spans(long created) {
        return created <= until;
    }

    boolean isOlderThan(Page page) {
        return until < page.until;
    }

    /** Returns whether a key that was read at a revision still existed when the keys ahead of it left the window. */
    boolean follows(long readRevision) {
        return readRevision > 0 && readRevision >= mixedUntil;
    }

    void clear() {
        keys.clear();
        beginsAtFront = false;
        until = 0;
        revision = 0;
        mixedUntil = 0;
    }

    void replace(Page page) {
        rewound |= page.revision() < revision;
        clear();
        keys.addAll(page.keys);
        beginsAtFront = page.complete;
        until = page.until;
        revision = page.revision();
    }

    /**
     * Takes a page that is complete, or begins with a key of the window. Only such a key shows that no restore lies
     * between the two. Returns false for any other page.
     */
    boolean extend(Page page) {
        if (page.complete) {
            replace(page);
            return true;
        } else if (page.keys.size() < 2 || keys.lastIndexOf(page.keys.getFirst()) < 0) {
            return false;
        }
        long seam = page.keys.getFirst().created;
        while (keys.getLast().created > seam) {
            keys.removeLast();
        }
        page.keys.stream().filter(key -> key.created > seam).forEach(keys::add);
        until = page.until;
        if (page.revision() < revision) { // the watcher was faster, and the page may have keys that it has reported
            mixedUntil = Math.max(mixedUntil, revision);
            revision = page.revision();
            rewound = true;
        }
        return true;
    }

    /** Returns whether the {@link #revision} has gone back since the last call, so that the watcher must too. */
    boolean takeRewind() {
        boolean result = rewound;
        rewound = false;
        return result;
    }

    /** Applies deletions, by their revisions. A key of another kind of client can be created again. */
    void remove(Map<Bytes, Long> deleted) {
        keys.removeIf(key -> key.created < deleted.getOrDefault(key.name, 0L));
        deleted.values().forEach(each -> revision = Math.max(revision, each));
    }

    /** Returns the create revision from which on all keys of the queue wait, as far as the window shows. */
    long blockedFrom() {
        return blockedFrom(keys);
    }

    private static long blockedFrom(List<Key> keys) {
        int granted = Role.countGranted(keys, Key::role);
        return granted < keys.size() ? keys.get(granted).created : Long.MAX_VALUE;
    }

    /** Returns the granted keys from a create revision on, the oldest first. */
    List<Bytes> grantedFrom(long created) {
        return keys.subList(0, beginsAtFront ? Role.countGranted(keys, Key::role) : 0).reversed().stream()
                .takeWhile(key -> key.created >= created)
                .map(Key::name)
                .toList()
                .reversed();
    }

    /** Returns whether one more key would be granted. */
    boolean admits(Role role) {
        return beginsAtFront && role.isGranted(keys.stream().map(Key::role).toList());
    }

    /**
     * Returns a key without whose deletion a key far from the front cannot be granted. A permit behind permits has
     * none, because any of them may be the one to leave.
     */
    @Nullable
    Bytes marker(Role role, long created) {
        return beginsAtFront
                ? null
                : keys.reversed().stream()
                        .filter(key -> key.created < created && !role.isGranted(List.of(key.role)))
                        .skip(role.limit() == 1 ? SharedQueue.AHEAD_MAX - 1 : 0) // then the key is near the front
                        .map(Key::name)
                        .findFirst()
                        .orElse(null);
    }
}
