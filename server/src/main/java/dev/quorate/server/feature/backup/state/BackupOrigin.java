/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.state;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineState;
import java.util.HashSet;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * The cluster that wrote a snapshot. The snapshot's own rows cannot show that, because a restore inherits them.
 *
 * @param millis time by the clock of the writer
 * @param scheduled false for a snapshot of {@code quoratectl recover}
 * @param entryHash of the last applied entry, see {@link dev.quorate.server.feature.backup.segment.LogLink}; 0 if it is
 *     not known
 */
@API(status = API.Status.INTERNAL)
public record BackupOrigin(
        Timeline timeline, BackupOwner owner, long millis, boolean scheduled, long entryHash, Writer writer) {
    /**
     * The member whose data a backup has.
     *
     * @param member 0 if it is not known, as up to release 0.0.7
     * @param lastVerdict the last entry about which the member knew a verdict; 0 for none
     * @param outvoted whether the member was outvoted later. A marker stores that, since a record never changes
     * @param lifts the IDs of the lifted verdicts that the member knew
     */
    @API(status = API.Status.INTERNAL)
    public record Writer(long member, long lastVerdict, boolean outvoted, Set<Long> lifts) {}

    public BackupOrigin(Timeline timeline, BackupOwner owner, long millis, boolean scheduled) {
        this(timeline, owner, millis, scheduled, 0, new Writer(0, 0, false, Set.of()));
    }

    BackupOrigin withOutvoted(boolean outvoted) {
        return new BackupOrigin(
                timeline,
                owner,
                millis,
                scheduled,
                entryHash,
                new Writer(writer.member, writer.lastVerdict, outvoted, writer.lifts));
    }

    Bytes encode() {
        ProtoWriter out = new ProtoWriter()
                .bytes(1, timeline.encode())
                .varint(2, owner.tokenHash())
                .varint(4, millis)
                .bool(5, scheduled)
                .varint(6, entryHash)
                .varint(7, writer.member)
                .varint(8, writer.lastVerdict)
                .bool(9, writer.outvoted);
        owner.peerUrls().stream().sorted().forEach(url -> out.stringAlways(3, url));
        writer.lifts.stream().sorted().forEach(id -> out.varintAlways(10, id));
        return out.toBytes();
    }

    static BackupOrigin decode(Bytes bytes) {
        TimelineState state = Ancestry.NONE;
        long tokenHash = 0;
        Set<String> urls = new HashSet<>();
        long millis = 0;
        boolean scheduled = false;
        long entryHash = 0;
        long member = 0;
        long lastVerdict = 0;
        boolean outvoted = false;
        Set<Long> lifts = new HashSet<>();
        for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
            switch (in.field()) {
                case 1 -> state = TimelineState.decode(in.bytes());
                case 2 -> tokenHash = in.varint();
                case 3 -> urls.add(in.string());
                case 4 -> millis = in.varint();
                case 5 -> scheduled = in.bool();
                case 6 -> entryHash = in.varint();
                case 7 -> member = in.varint();
                case 8 -> lastVerdict = in.varint();
                case 9 -> outvoted = in.bool();
                case 10 -> lifts.add(in.varint());
                default -> in.skip();
            }
        }
        if (!(state instanceof Timeline timeline)) {
            throw new MalformedProtoException("it names no timeline");
        }
        return new BackupOrigin(
                timeline,
                new BackupOwner(tokenHash, urls),
                millis,
                scheduled,
                entryHash,
                new Writer(member, lastVerdict, outvoted, lifts));
    }
}
