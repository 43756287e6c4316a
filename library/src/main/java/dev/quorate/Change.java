/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyValue;
import org.apiguardian.api.API;

/**
 * A put or a deletion of a key.
 *
 * @param keyBytes the key, without the prefix of the namespace
 * @param bytes the new value; empty after a deletion
 * @param revision revision of the change. For a deletion that a {@link View} has found by listing again, the revision
 *     of that list
 * @param createRevision revision at which the key was created; 0 after a deletion
 * @param version number of writes since the key was created, starting with 1; 0 after a deletion
 * @param lease ID of the lease with which the key expires; 0 if it has none, and after a deletion
 * @param kind what has happened to the key
 */
@API(status = API.Status.STABLE)
public record Change(
        Bytes keyBytes, Bytes bytes, long revision, long createRevision, long version, long lease, Kind kind) {
    /** What has happened to a key. */
    public enum Kind {
        /** See {@link Change#created}. */
        CREATED,
        /** The key existed, and was written again. */
        UPDATED,
        /** See {@link Change#deleted}. */
        DELETED
    }

    /** @param isNew whether the key was absent before a put */
    static Change of(Event event, boolean isNew) {
        KeyValue stored = event.kv();
        Kind kind = event.type() == EventType.DELETE ? Kind.DELETED : isNew ? Kind.CREATED : Kind.UPDATED;
        return new Change(
                stored.key(),
                stored.value(),
                stored.modRevision(),
                stored.createRevision(),
                stored.version(),
                stored.lease(),
                kind);
    }

    /** Returns the entry after a put. */
    Entry entry() {
        return new Entry(keyBytes, bytes, revision, createRevision, version, lease);
    }

    /**
     * Returns whether this change has created the key. In a {@link View}, it means that the view did not have the key
     * just before this change. That holds for all keys of the first call, whatever their version, but not for a key
     * that was deleted and created again while the view missed both.
     */
    public boolean created() {
        return kind == Kind.CREATED;
    }

    /** Returns whether the key was deleted, by a client or by the end of its lease. */
    public boolean deleted() {
        return kind == Kind.DELETED;
    }

    /** Returns the key as text. Bytes that are not UTF-8 become U+FFFD. */
    public String key() {
        return keyBytes.toUtf8();
    }

    /** Returns the new value as text. Bytes that are not UTF-8 become U+FFFD. */
    public String text() {
        return bytes.toUtf8();
    }

    /** Omits the value, which may be a secret. */
    @Override
    public String toString() {
        return "Change[" + key() + ", " + (deleted() ? "deleted" : bytes.length() + " bytes") + ", revision " + revision
                + "]";
    }
}
