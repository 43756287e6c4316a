/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLogException;

/**
 * Describes the content of a snapshot: the length of the fold's state (4 bytes), that state, and the replica's.
 *
 * @param logBytes {@link Fold#bytes} at the snapshot
 * @param digest the link that results if the parts follow the snapshot's position like rows
 */
record Manifest(long logBytes, long sizeBytes, Bytes digest) {
    private static final Manifest MALFORMED = new Manifest(0, 0, Bytes.EMPTY);

    Bytes encode(int format) {
        return Fields.of(format, logBytes, sizeBytes).bytesAlways(2, digest).toBytes();
    }

    /**
     * A malformed manifest gets a digest that no content has. An unknown format is corruption too, because each call
     * has checked the format of the store.
     */
    static Manifest of(StoredSnapshot snapshot) {
        try {
            Fields in = new Fields(snapshot.manifest());
            Batch.requireFormat(in.number());
            var read = new Manifest(in.number(), in.number(), in.bytes());
            return read.sizeBytes > (long) snapshot.parts() * LogOptions.DEFAULTS.partBytes() ? MALFORMED : read;
        } catch (MalformedProtoException | SharedLogException e) {
            return MALFORMED;
        }
    }
}
