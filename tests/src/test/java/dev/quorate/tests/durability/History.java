/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.wire.mvccpb.Event;
import dev.quorate.wire.mvccpb.KeyValue;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Model of a key-value store, built only from its events. It gives the state at each revision and the hash that a
 * member with the same history must return.
 */
public final class History {
    /** Selects all keys if used as both key and range end. */
    public static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[] {0});

    /** Revision of a key. It is a tombstone if {@code live} is null. */
    private record Version(
            long main, int sub, ByteString row, @Nullable KeyValue live) {}

    private final NavigableMap<ByteString, List<Version>> keys =
            new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private final NavigableMap<Long, List<Event>> events = new TreeMap<>();
    private long revision = 1;
    private long compactRevision = -1;

    long revision() {
        return revision;
    }

    /** Returns the last compacted revision, or -1 if there was no compaction. */
    long compactRevision() {
        return compactRevision;
    }

    /**
     * Adds events in order of revision. Revisions must be consecutive, and versions and create revisions must continue
     * those of each key.
     */
    void add(List<Event> more) {
        for (Event event : more) {
            long main = event.getKv().getModRevision();
            if (main != revision) {
                assertThat(main).as("revision after %d", revision).isEqualTo(revision + 1);
                revision = main;
            }
            List<Event> together = events.computeIfAbsent(main, any -> new ArrayList<>());
            add(event, together.size());
            together.add(event);
        }
    }

    private void add(Event event, int sub) {
        ByteString key = event.getKv().getKey();
        KeyValue before = at(key, revision);
        if (event.getType() == Event.EventType.DELETE) {
            assertThat(before)
                    .as("state before the deletion at revision %d: %s", revision, key.toStringUtf8())
                    .isNotNull();
            KeyValue tombstone = KeyValue.newBuilder().setKey(key).build();
            add(key, new Version(revision, sub, tombstone.toByteString(), null));
        } else {
            KeyValue after = event.getKv();
            assertThat(after.getVersion())
                    .as("version of %s at revision %d", key.toStringUtf8(), revision)
                    .isEqualTo(before == null ? 1 : before.getVersion() + 1);
            assertThat(after.getCreateRevision())
                    .as("create revision of %s at revision %d", key.toStringUtf8(), revision)
                    .isEqualTo(before == null ? revision : before.getCreateRevision());
            add(key, new Version(revision, sub, after.toByteString(), after));
        }
    }

    private void add(ByteString key, Version version) {
        keys.computeIfAbsent(key, any -> new ArrayList<>()).add(version);
    }

    /** Returns the events of a revision, or none if they were added before the last {@link #forgetEvents}. */
    List<Event> eventsAt(long at) {
        return events.getOrDefault(at, List.of());
    }

    void forgetEvents() {
        events.clear();
    }

    @Nullable
    KeyValue at(ByteString key, long at) {
        Version last = null;
        for (Version version : keys.getOrDefault(key, List.of())) {
            if (version.main() <= at) {
                last = version;
            }
        }
        return last == null ? null : last.live();
    }

    /** Returns the key-value pairs of a range at a revision. An empty end selects a single key. */
    List<KeyValue> range(ByteString from, ByteString end, long at) {
        List<KeyValue> found = new ArrayList<>();
        for (ByteString key : inRange(from, end).keySet()) {
            KeyValue live = at(key, at);
            if (live != null) {
                found.add(live);
            }
        }
        return found;
    }

    private NavigableMap<ByteString, List<Version>> inRange(ByteString from, ByteString end) {
        if (end.isEmpty()) {
            return keys.subMap(from, true, from, true);
        }
        return end.equals(ALL_KEYS) ? keys.tailMap(from, true) : keys.subMap(from, true, end, false);
    }

    /** Returns the key-value pairs attached to a lease at a revision. */
    List<KeyValue> attached(long lease, long at) {
        return range(ALL_KEYS, ALL_KEYS, at).stream()
                .filter(live -> live.getLease() == lease)
                .toList();
    }

    /** Compacts the model. Of each key, only the versions needed for reads after the given revision are kept. */
    void compact(long upTo) {
        compactRevision = Math.max(compactRevision, upTo);
        for (List<Version> versions : keys.values()) {
            int newest = -1;
            for (int i = 0; i < versions.size() && versions.get(i).main() <= upTo; i++) {
                newest = i;
            }
            if (newest >= 0) {
                boolean deleted = versions.get(newest).live() == null;
                versions.subList(0, deleted ? newest + 1 : newest).clear();
            }
        }
        keys.values().removeIf(List::isEmpty);
    }

    /**
     * Returns the hash of all records up to a revision. The revision must not be below the compacted one, and some key
     * must exist at it. Source: etcd v3.7.1, {@code server/storage/mvcc/hash.go}.
     */
    int hash(long upTo) {
        TreeMap<ByteString, ByteString> rows = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
        for (List<Version> versions : keys.values()) {
            Version needed = null;
            for (Version version : versions) {
                if (version.main() <= Math.min(upTo, compactRevision)) {
                    needed = version;
                }
            }
            for (Version version : versions) {
                boolean old = version.main() <= compactRevision;
                boolean kept = version.equals(needed) && isLastUpTo(versions, version, upTo);
                if (version.main() <= upTo && (!old || kept)) {
                    rows.put(rowKey(version), version.row());
                }
            }
        }
        CRC32C crc = new CRC32C();
        crc.update("key".getBytes(StandardCharsets.UTF_8));
        rows.forEach((key, row) -> {
            crc.update(key.asReadOnlyByteBuffer());
            crc.update(row.asReadOnlyByteBuffer());
        });
        return (int) crc.getValue();
    }

    /** Returns whether a read at the revision sees this version. Other compacted versions are not part of the hash. */
    private static boolean isLastUpTo(List<Version> versions, Version version, long upTo) {
        return version.live() != null
                && versions.stream().noneMatch(later -> later.main() > version.main() && later.main() <= upTo);
    }

    private static ByteString rowKey(Version version) {
        ByteBuffer key = ByteBuffer.allocate(version.live() == null ? 18 : 17);
        key.putLong(version.main()).put((byte) '_').putLong(version.sub());
        if (version.live() == null) {
            key.put((byte) 't');
        }
        return ByteString.copyFrom(key.flip());
    }
}
