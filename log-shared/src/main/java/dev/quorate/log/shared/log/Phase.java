/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

/**
 * The state of an instance's local store.
 *
 * <pre>
 * Loading   ── a snapshot is installed ────────────────────────────► Joining
 * Joining   ── the own hello is applied ───────────────────────────► Serving
 * Serving   ── a new identity answers, or the instance is dropped ─► Rejoining
 * Rejoining ── the own hello is applied ───────────────────────────► Serving
 * </pre>
 *
 * <p>Each phase leads to {@code Loading} if the last applied row is lost or truncated. An active instance that discards
 * the history on request goes back to {@code Joining}.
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

    default Unlogged unlogged() {
        return Unlogged.NONE;
    }

    /** Returns whether the instance reports a leader, and times the leases. */
    default boolean isActive() {
        return this instanceof Serving || this instanceof Rejoining;
    }

    /** Returns the phase whose hello moves the store above a revision. An active instance stops serving until then. */
    default Phase joinAbove(long revision, boolean compact) {
        Unlogged facts = unlogged().above(revision, compact);
        return this instanceof Loading ? new Loading(facts) : new Joining(facts);
    }

    /** Returns this phase after a wait for the database. An active instance measures an {@link Outage} instead. */
    default Phase waited(long nanos) {
        if (isActive()) {
            return this;
        }
        Unlogged facts = unlogged().waited(nanos);
        return this instanceof Loading ? new Loading(facts) : new Joining(facts);
    }

    /** Downloads a snapshot, and writes nothing. */
    record Loading(Unlogged unlogged) implements Phase {}

    /** Catches up with the log, and then appends a hello. */
    record Joining(Unlogged unlogged) implements Phase {}

    /** Appends proposals, and confirms reads. */
    record Serving() implements Phase {}

    /** Keeps its store, watches and lease timers, but proposals and reads wait for a new hello. */
    record Rejoining() implements Phase {}
}
