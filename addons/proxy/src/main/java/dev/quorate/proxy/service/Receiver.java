/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

/** Watcher of a client that shares a watcher at a member with others. Thread-safe. */
interface Receiver {
    /** Returns the first revision that the client has not received yet. */
    long nextRevision();

    /** Returns whether it needs no event from before its creation. */
    boolean isLive();

    /** Returns whether a jump may have skipped its next revision, given the member's term (0 if unknown). */
    boolean mayBeSkipped(long term);

    /** Returns whether the client still needs events. */
    boolean isOpen();

    /**
     * Passes a response to the client.
     *
     * @param batch the response; events before {@link #nextRevision} are skipped
     * @return false to receive no more. The receiver can join again later, from the revision where it stopped
     */
    boolean receive(WatchBatch batch);
}
