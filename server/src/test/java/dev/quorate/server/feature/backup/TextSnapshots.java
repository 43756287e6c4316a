/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.Member;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.schema.AlarmRecords;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.server.timeline.Position;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** Snapshot format with one line per row: bucket, key and value. The last line of a sound file ends with "good". */
final class TextSnapshots implements SnapshotFormat {
    /** Returns the rows of a store, without the last line. In a compacted store, no key has the revision. */
    static String rows(List<Long> members, List<Long> removed, long revision, boolean compacted, boolean corrupt) {
        StringBuilder text = new StringBuilder();
        members.forEach(id -> text.append(row(Buckets.MEMBERS, MemberRecords.key(id), member(id, peerUrl(id)))));
        removed.forEach(id -> text.append(row(Buckets.MEMBERS_REMOVED, MemberRecords.key(id), Bytes.EMPTY)));
        text.append(
                compacted
                        ? row(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION, RevisionKeys.of(revision, 0))
                        : row(Buckets.KEY, RevisionKeys.of(revision, 0), Bytes.EMPTY));
        if (corrupt) {
            text.append(row(Buckets.ALARM, AlarmRecords.encode(new AlarmMember(1, AlarmType.CORRUPT)), Bytes.EMPTY));
        }
        return text.toString();
    }

    /** Returns the rows of a store that has applied an entry, with the peer URL of each member. */
    static String rows(Map<Long, String> members, List<Long> removed, long revision, Position last, boolean corrupt) {
        StringBuilder text = new StringBuilder(rows(List.of(), removed, revision, last.index() % 4 == 0, corrupt));
        members.forEach((id, url) -> text.append(row(Buckets.MEMBERS, MemberRecords.key(id), member(id, url))));
        return text
                + row(Buckets.META, Buckets.TERM, Buckets.longBytes(last.term()))
                + row(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(last.index()));
    }

    static byte[] bytes(String text) {
        return Bytes.utf8(text).toArray();
    }

    static String peerUrl(long id) {
        return "http://m" + id + ".invalid:2380";
    }

    private static Bytes member(long id, String url) {
        return MemberRecords.encode(new Member(id, "m" + id, List.of(url), List.of(), false));
    }

    private static String row(Bucket bucket, Bytes key, Bytes value) {
        HexFormat hex = HexFormat.of();
        return bucket.name() + " " + hex.formatHex(key.toArray()) + " " + hex.formatHex(value.toArray()) + "\n";
    }

    @Override
    public SnapshotImage image(StorageReader state, List<Bucket> buckets) {
        throw new UnsupportedOperationException("the stream has the content");
    }

    @Override
    public SnapshotFile open(Path file) {
        try {
            List<String> lines = Files.readAllLines(file);
            if (lines.size() < 2) {
                throw new SnapshotException(file + " is not a snapshot", null);
            }
            return new TextFile(lines);
        } catch (IOException e) {
            throw new SnapshotException("cannot read " + file, e);
        }
    }

    private record TextFile(List<String> lines) implements SnapshotFile {
        @Override
        public long sizeBytes() {
            return String.join("\n", lines).lastIndexOf('\n') + 1L;
        }

        @Override
        public boolean hasHash() {
            return true;
        }

        @Override
        public void verifyHash() {
            if (!lines.getLast().endsWith("good")) {
                throw new SnapshotException("expected sha256 [1], got [2]", null);
            }
        }

        @Override
        public List<String> buckets() {
            return Buckets.ALL.stream().map(Bucket::name).toList();
        }

        @Override
        public Cursor scan(String bucket) {
            List<String> rows =
                    lines.stream().filter(line -> line.startsWith(bucket + " ")).toList();
            return new Cursor() {
                private int at = -1;

                @Override
                public boolean next() {
                    return ++at < rows.size();
                }

                @Override
                public Bytes key() {
                    return field(1);
                }

                @Override
                public Bytes value() {
                    return field(2);
                }

                private Bytes field(int index) {
                    return Bytes.wrap(HexFormat.of().parseHex(rows.get(at).split(" ", -1)[index]));
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public void close() {}
    }
}
