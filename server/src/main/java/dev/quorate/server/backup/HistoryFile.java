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
import java.util.Collection;
import java.util.TreeSet;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The history of a member's log, in {@code member/history}. The file also has the cluster id and the member's peer
 * addresses, so that a copy of the data directory at another address does not keep the id.
 *
 * <p>All methods block, and throw {@link UncheckedIOException}. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class HistoryFile {
    private final @Nullable Path file;
    private Stored stored = new Stored(BackupHistory.NONE, 0, "");

    private record Stored(BackupHistory history, long clusterId, String addresses) {}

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
                    .string(3, stored.addresses)
                    .toBytes();
            try {
                DurableFiles.write(file, Checksums.append(message).toArray());
            } catch (IOException e) {
                throw new UncheckedIOException("cannot write " + file, e);
            }
        }
        stored = new Stored(next, stored.clusterId, stored.addresses);
    }

    /** Gives up the id, since the log is about to continue as another history after an entry. */
    public synchronized void forkAt(Position end) {
        set(get().forkedAt(end));
    }

    /** Called before Raft starts with a log that ends at an entry. */
    public synchronized void start(long clusterId, Collection<String> peerUrls, Position end) {
        String addresses = String.join(",", new TreeSet<>(BackupOwner.addresses(peerUrls)));
        if (stored.clusterId != clusterId) {
            forkAt(Position.START); // an earlier release has recovered this log, at an entry that is not known
        } else if (!stored.addresses.equals(addresses)) {
            forkAt(end);
        }
        stored = new Stored(get(), clusterId, addresses);
    }

    private static Stored decode(Bytes message) {
        BackupHistory history = BackupHistory.NONE;
        long clusterId = 0;
        String addresses = "";
        for (ProtoReader in = new ProtoReader(message); in.next(); ) {
            switch (in.field()) {
                case 1 -> history = BackupHistory.decode(in.bytes());
                case 2 -> clusterId = in.varint();
                case 3 -> addresses = in.string();
                default -> in.skip();
            }
        }
        return new Stored(history, clusterId, addresses);
    }
}
