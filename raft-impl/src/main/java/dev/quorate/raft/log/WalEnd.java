/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import java.util.List;
import org.apiguardian.api.API;

/** Position at which {@link Wal#open} continues a log. Immutable. */
@API(status = API.Status.INTERNAL)
public final class WalEnd {
    private final List<WalSegment> segments;
    private final Bytes metadata;
    private final int crc;
    private final long validEnd;
    private final long dataEnd;
    private final boolean padded;
    private final boolean full;

    WalEnd(List<WalSegment> segments, Bytes metadata, WalReader last, boolean full) {
        this.segments = List.copyOf(segments);
        this.metadata = metadata;
        this.crc = last.crc();
        this.validEnd = last.validEnd();
        this.dataEnd = last.dataEnd();
        this.padded = last.endsWithPadding() && validEnd % LogFiles.ALIGNMENT == 0;
        this.full = full;
    }

    List<WalSegment> segments() {
        return segments;
    }

    Bytes metadata() {
        return metadata;
    }

    int crc() {
        return crc;
    }

    /** End of the valid part of the last file. */
    long validEnd() {
        return validEnd;
    }

    /** Whether a torn batch follows the valid part. */
    boolean torn() {
        return dataEnd > validEnd;
    }

    /** End of the torn batch, after which there are only zeroes. */
    long dataEnd() {
        return dataEnd;
    }

    /** Whether the valid part ends with a complete batch of Quorate. */
    boolean padded() {
        return padded;
    }

    /** Whether the last file has no room left. */
    boolean full() {
        return full;
    }
}
