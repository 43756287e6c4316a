/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.files.DurableFiles;
import dev.quorate.log.Logs;
import dev.quorate.server.node.Position;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.TreeSet;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The history of a member's log, in {@code member/history}. The file also has the cluster id, a hash of the token and
 * the member's peer addresses, so that a copy of the data directory with other settings does not keep the id.
 *
 * <p>All methods block, and throw {@link UncheckedIOException}. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class HistoryFile {
    private final @Nullable Path file;
    private Stored stored = new Stored(BackupHistory.NONE, 0, "");

    private record Stored(BackupHistory history, long clusterId, String place) {}

    /** Reads the file in the directory {@code member}; null for a member in memory. */
    public HistoryFile(@Nullable Path member) {
        file = member == null ? null : member.resolve("history");
        try {
            if (file != null) {
                stored = decode(Checksums.strip(Files.readAllBytes(file)));
            }
        } catch (NoSuchFileException e) {
            // No leader has taken a backup yet.
        } catch (MalformedProtoException e) {
            Logs.of(HistoryFile.class)
                    .atWarn()
                    .addKeyValue("path", file)
                    .log("ignoring a corrupt file; unless a peer has this history's id, earlier backups stay");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }

    public synchronized BackupHistory get() {
        return stored.history;
    }

    public synchronized void set(BackupHistory next) {
        if (file != null && !next.equals(stored.history)) {
            Bytes message = new ProtoWriter()
                    .bytesAlways(1, next.encode())
                    .varint(2, stored.clusterId)
                    .string(3, stored.place)
                    .toBytes();
            try {
                DurableFiles.write(file, Checksums.append(message).toArray());
            } catch (IOException e) {
                throw new UncheckedIOException("cannot write " + file, e);
            }
        }
        stored = new Stored(next, stored.clusterId, stored.place);
    }

    /** Gives up the id, since the log is about to continue as another history after an entry. */
    public synchronized void forkAt(Position end) {
        set(get().forkedAt(end));
    }

    /** Called before Raft starts with a log that ends at an entry, and with the token and the URLs of this member. */
    public synchronized void start(long clusterId, BackupOwner member, Position end) {
        String place = member.tokenHash() + " " + new TreeSet<>(BackupOwner.addresses(member.peerUrls()));
        if (stored.clusterId != clusterId) {
            forkAt(Position.START); // an earlier release has recovered this log, at an entry that is not known
        } else if (!stored.place.equals(place)) {
            forkAt(end);
        }
        stored = new Stored(get(), clusterId, place);
    }

    private static Stored decode(Bytes message) {
        BackupHistory history = BackupHistory.NONE;
        long clusterId = 0;
        String place = "";
        for (ProtoReader in = new ProtoReader(message); in.next(); ) {
            switch (in.field()) {
                case 1 -> history = BackupHistory.decode(in.bytes());
                case 2 -> clusterId = in.varint();
                case 3 -> place = in.string();
                default -> in.skip();
            }
        }
        return new Stored(history, clusterId, place);
    }
}
