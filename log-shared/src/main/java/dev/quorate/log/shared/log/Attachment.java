/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.raft.spi.SharedLog.Server;

/** An instance's knowledge of the log under one identity of the database. A new identity or a reload replaces it. */
final class Attachment {
    /** The last answer of the server. */
    Server server;
    /** The last durable row. */
    long head = Long.MAX_VALUE;
    /** The row of the own hello; 0 until an append has confirmed one. */
    long helloRow;
    /** The row of the last own append that has succeeded. */
    long confirmedRow;
    /** When that append was sent. */
    long confirmedNanos;
    /** The highest row that a hint has announced. */
    long hintedRow;
    /** Whether the next row is an own one that no append has confirmed. */
    boolean blocked;

    Attachment(Server server) {
        this.server = server;
    }

    String identity() {
        return server.identity();
    }

    void confirm(long row, long sentNanos, boolean hello) {
        confirmedRow = row;
        confirmedNanos = sentNanos;
        helloRow = hello ? row : helloRow;
    }
}
