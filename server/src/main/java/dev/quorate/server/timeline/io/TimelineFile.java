/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline.io;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.Checksums;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.membership.MemberIds;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.TimelineState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The timeline of a member's log, in the file {@code member/history}. The file also has the cluster ID and the member's
 * place, so that a copy of the data directory with other settings does not keep the timeline.
 *
 * <p>All methods but the getters block, and throw {@link UncheckedIOException}. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class TimelineFile {
    private final @Nullable Path file;
    private volatile Stored stored = new Stored(Ancestry.NONE, 0, "", Long.MAX_VALUE);

    private record Stored(TimelineState state, long clusterId, String place, long firstSerial) {}

    /** Reads the file in the directory {@code member}; null for a member in memory. */
    public TimelineFile(@Nullable Path member) {
        file = member == null ? null : member.resolve("history");
        try {
            if (file != null) {
                stored = decode(Checksums.strip(Files.readAllBytes(file)));
            }
        } catch (NoSuchFileException e) {
            // No leader has taken a backup yet.
        } catch (MalformedProtoException e) {
            Logs.of(TimelineFile.class)
                    .atWarn()
                    .addKeyValue("path", file)
                    .log("ignoring a corrupt file; unless a peer has the ID of this timeline, earlier backups stay");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }

    public TimelineState get() {
        return stored.state;
    }

    /** This member's backups with a lower serial come from an earlier data directory. */
    public long firstSerial() {
        return stored.firstSerial;
    }

    public synchronized void set(TimelineState next) {
        set(next, stored.firstSerial);
    }

    public synchronized void set(TimelineState next, long firstSerial) {
        Stored updated = new Stored(next, stored.clusterId, stored.place, firstSerial);
        if (file != null && !updated.equals(stored)) {
            Bytes message = new ProtoWriter()
                    .bytesAlways(1, next.encode())
                    .varint(2, stored.clusterId)
                    .string(3, stored.place)
                    .varint(4, firstSerial)
                    .toBytes();
            try {
                DurableFiles.write(file, Checksums.append(message).toArray());
            } catch (IOException e) {
                throw new UncheckedIOException("cannot write " + file, e);
            }
        }
        stored = updated;
    }

    /** Ends the timeline durably for a forced recovery. Returns the lineage that the caller stores with the new log. */
    public synchronized Lineage fork(Lineage lineage, Lineage.Fork fork, long nextClusterId) {
        Lineage.Forked next = lineage.fork(get(), fork, nextClusterId);
        set(next.ancestry());
        return next.lineage();
    }

    /**
     * Ends the timeline if the data directory may be a copy. Called before Raft starts.
     *
     * @param end the last entry of the log
     */
    public synchronized void open(long clusterId, String token, List<String> peerUrls, Position end) {
        // The scheme is left out, so that a move to https keeps the timeline.
        String place = MemberIds.ofMember(List.of(), token) + " "
                + peerUrls.stream()
                        .map(url -> url.substring(url.indexOf(':') + 1))
                        .distinct()
                        .sorted()
                        .toList();
        if (stored.clusterId != clusterId) {
            set(get().forkAt(Position.START)); // an earlier release has recovered this log, at an unknown entry
        } else if (!stored.place.equals(place)) {
            set(get().forkAt(end));
        }
        stored = new Stored(get(), clusterId, place, stored.firstSerial);
    }

    private static Stored decode(Bytes message) {
        TimelineState state = Ancestry.NONE;
        long clusterId = 0;
        String place = "";
        long firstSerial = 0;
        for (ProtoReader in = new ProtoReader(message); in.next(); ) {
            switch (in.field()) {
                case 1 -> state = TimelineState.decode(in.bytes());
                case 2 -> clusterId = in.varint();
                case 3 -> place = in.string();
                case 4 -> firstSerial = in.varint();
                default -> in.skip();
            }
        }
        return new Stored(state, clusterId, place, firstSerial);
    }
}
