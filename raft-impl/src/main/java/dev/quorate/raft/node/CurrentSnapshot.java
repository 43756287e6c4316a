/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongSupplier;

/**
 * The content of a snapshot, which fails soon after this member has learned of a later term. Raft would ignore that
 * snapshot, and it takes the bandwidth, disk space and memory that the one of the next leader needs.
 */
final class CurrentSnapshot extends FilterInputStream {
    private static final int UNCHECKED_BYTES_MAX = 1 << 20;

    private final long senderTerm;
    private final LongSupplier ownTerm;
    private long uncheckedBytes;

    CurrentSnapshot(InputStream content, long senderTerm, LongSupplier ownTerm) {
        super(content);
        this.senderTerm = senderTerm;
        this.ownTerm = ownTerm;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (uncheckedBytes >= UNCHECKED_BYTES_MAX) {
            uncheckedBytes = 0;
            long term = ownTerm.getAsLong();
            if (senderTerm != 0 && senderTerm < term) {
                throw new IOException("the snapshot is from the leader of term " + senderTerm + ", but term " + term
                        + " has begun; its leader sends another one");
            }
        }
        int count = in.read(target, offset, length);
        uncheckedBytes += Math.max(0, count);
        return count;
    }
}
