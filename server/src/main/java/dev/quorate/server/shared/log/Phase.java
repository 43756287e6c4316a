/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.shared.log;

/**
 * The state of an instance's local store.
 *
 * <pre>
 * Loading ── a snapshot is installed ──► Joining ── the own hello is applied ──► Serving
 *    ▲                                                                             │
 *    └──────────────────── the last applied row is lost or truncated ──────────────┘
 * </pre>
 *
 * <p>A new identity of the database changes no phase. It only replaces the {@link Attachment}. An instance that
 * discards the history on request goes back to {@code Joining}.
 */
sealed interface Phase {
    /**
     * The facts that an instance must log when it joins.
     *
     * @param floor a revision that the store must exceed; 0 for none
     * @param compacts whether the history must be compacted past the floor
     * @param waitedNanos the longest time for which the instance has waited for the database
     */
    record Unlogged(long floor, boolean compacts, long waitedNanos) {
        static final Unlogged NONE = new Unlogged(0, false, 0);

        Unlogged above(long revision, boolean compact) {
            return new Unlogged(Math.max(floor, revision), compacts || compact, waitedNanos);
        }

        Unlogged waited(long nanos) {
            return new Unlogged(floor, compacts, Math.max(waitedNanos, nanos));
        }
    }

    Unlogged unlogged();

    /** Returns the phase that follows if the instance has these facts to log. */
    default Phase with(Unlogged facts) {
        return this instanceof Loading ? new Loading(facts) : new Joining(facts);
    }

    /** Downloads a snapshot, and writes nothing. */
    record Loading(Unlogged unlogged) implements Phase {}

    /** Catches up with the log, and then appends a hello. */
    record Joining(Unlogged unlogged) implements Phase {}

    /** Reports a leader, and times the leases. */
    record Serving() implements Phase {
        @Override
        public Unlogged unlogged() {
            return Unlogged.NONE;
        }
    }
}
