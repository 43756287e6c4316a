/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TextFormat;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.Checksums;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Obstacle;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.backup.segment.LogLink;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.Segment;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.SeenBackups;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineStatus;
import dev.quorate.server.timeline.io.TimelineFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The {@code .proto} files of the server describe what its own codecs read and write. */
class ServerProtoTest {
    private static final String SELF = "{\\\"id\\\":1,\\\"peerURLs\\\":[\\\"http://a:2380\\\"],\\\"name\\\":\\\"a\\\"}";

    private static final String TIMELINE =
            "id: 3 millis: 5 serial: 4 began_empty: true forks {} forks { timeline: 1 term: 6 index: 7 } seen { timeline: 2 term: 8 index: 9 }";
    private static final Timeline DECODED = new Timeline(
            new TimelineId(3),
            4,
            new Ancestry(
                    Ancestry.Root.EMPTY_THEN_RESTORED,
                    Map.of(new TimelineId(1), new Position(6, 7)),
                    new SeenBackups(Map.of(new TimelineId(2), new Position(8, 9)), 5)));

    private static Descriptor type(String name) throws Exception {
        Path file = Path.of("..", "support", "wire", "target", "server.desc");
        FileDescriptorSet files = FileDescriptorSet.parseFrom(Files.readAllBytes(file));
        FileDescriptor[] built = {};
        for (String each :
                List.of("timeline.proto", "backup.proto", "autopilot.proto")) { // each imports the one before
            var source = files.getFileList().stream()
                    .filter(any -> any.getName().equals(each))
                    .findFirst();
            built = new FileDescriptor[] {FileDescriptor.buildFrom(source.orElseThrow(), built)};
            if (built[0].findMessageTypeByName(name) != null) {
                break;
            }
        }
        return built[0].findMessageTypeByName(name);
    }

    private static DynamicMessage parse(String name, String text) throws Exception {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type(name));
        TextFormat.merge(text, message);
        return message.build();
    }

    private static Bytes bytesOf(DynamicMessage message) {
        return Bytes.wrap(message.toByteArray());
    }

    private static void assertEncodes(DynamicMessage message, Bytes encoded) throws Exception {
        assertThat(DynamicMessage.parseFrom(message.getDescriptorForType(), encoded.toArray()))
                .isEqualTo(message);
    }

    @Test
    void describesTheStatusOfATimeline() throws Exception {
        DynamicMessage message = parse(
                "Status",
                "base_serial: 16 base_replaced: true base_writers: 17 base_writers: 18 base_removals: 19 "
                        + "restorable_index: 14 restorable_millis: 15 last_millis: 9 writing: true timeline { "
                        + TIMELINE + " } visible { millis: 10 serial: 11 seen { timeline: 3 term: 12 index: 13 } }");
        TimelineStatus status = TimelineStatus.decode(bytesOf(message));
        assertThat(status)
                .isEqualTo(new TimelineStatus(
                        DECODED,
                        true,
                        9,
                        11,
                        new SeenBackups(Map.of(DECODED.id(), new Position(12, 13)), 10),
                        14,
                        15,
                        new TimelineStatus.Base(16, Set.of(17L, 18L), true, 19)));
        assertEncodes(message, status.encode());
    }

    @Test
    void describesTheFileOfATimeline(@TempDir Path member) throws Exception {
        TimelineFile file = new TimelineFile(member);
        file.open(7, "token", List.of("http://a:2380"), Position.START);
        file.set(DECODED, 2);
        assertEncodes(
                parse(
                        "TimelineFile",
                        "timeline { " + TIMELINE
                                + " } cluster_id: 7 first_serial: 2 place: '-1254402000424508144 [//a:2380]'"),
                Checksums.strip(Files.readAllBytes(member.resolve("history"))));
    }

    @Test
    void describesARecordAndASegment() throws Exception {
        DynamicMessage record = parse(
                "Snapshot",
                "revision: 4 millis: 9 origin { timeline { " + TIMELINE
                        + " } token_hash: 1 peer_urls: 'http://a:2380' millis: 2 scheduled: true entry_hash: 3"
                        + " writer: 5 last_verdict: 6 outvoted: true lifts: 7 lifts: 8 }");
        KnownSnapshot known = KnownSnapshot.decode(bytesOf(record));
        assertThat(known.origin())
                .isEqualTo(new BackupOrigin(
                        DECODED,
                        new BackupOwner(1, Set.of("http://a:2380")),
                        2,
                        true,
                        3,
                        new BackupOrigin.Writer(5, 6, true, Set.of(7L, 8L))));
        assertEncodes(record, known.encode());

        DynamicMessage message = parse("Segment", """
                format: 1 timeline: 3 previous_index: 4 previous_term: 5 previous_hash: 6
                marks { index: 4 revision: 7 millis: 8 } entries { term: 9 type: 1 data: "x" }
                """);
        Segment segment = Segment.decode(bytesOf(message));
        assertThat(segment)
                .isEqualTo(new Segment(
                        DECODED.id(),
                        new LogLink(4, 5, 6),
                        List.of(new LogMark(4, 7, 8)),
                        List.of(new Entry(9, 5, EntryType.CONF_CHANGE, Bytes.utf8("x"))),
                        /* writer= */ 0,
                        /* sparse= */ false));
        assertEncodes(message, segment.encode());
    }

    /** Decodes a report that protobuf has written, after checking that nothing changes on the way back. */
    private static Report decode(String text) throws Exception {
        Descriptor type = type("Report");
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        TextFormat.merge(text.replace("SELF", SELF), message);
        Report report = Report.decode(Bytes.wrap(message.build().toByteArray()));
        assertThat(DynamicMessage.parseFrom(type, report.encode().toArray())).isEqualTo(message.build());
        return report;
    }

    @Test
    void describesTheFields() throws Exception {
        Report report = decode("""
                instance {
                  self: "SELF" stage: MEMBER cluster_id: 7 members: "[SELF]\\n" founder: true agreed_seeds: "a" force_seen: true
                  forks { cluster_id: 6 commit_index: 10 term: 2 index: 12 last_revision: 5 next_revision: 9 }
                  end { term: 3 index: 20 }
                  repair: RESTORE
                  snapshot {
                    path: "a.db" kind: NAMED revision: 4 member_ids: [1, 2] current_ids: 1 term: 2 index: 8 corrupt: true checksum: "x"
                  }
                }
                seeds: "a" token: "t" removed: true obstacle: SNAPSHOTS obstacle_text: "has" snapshots { path: "b.db" }
                has_leader: true leader_id: 5 forcing: true recovers: true
                """);

        assertThat(report.status()).isEqualTo(new Report.Status(true, false, true, 5, null, Bytes.EMPTY));
        assertThat(report.instance().lineage().forks())
                .containsExactly(new Lineage.Fork(6, 10, new Position(2, 12), 5, 9));
        assertThat(report.instance().repair().file().revision()).isEqualTo(4);

        Report rejoining = decode("""
                instance {
                  self: "SELF" stage: REJOINING cluster_id: 7 members: "[]\\n" former_id: 3 repair: CORRUPT
                  former { self: "SELF" stage: MEMBER cluster_id: 7 members: "[]\\n" }
                }
                applying: true recovers: true copy_end { term: 2 index: 4 }
                """);

        assertThat(rejoining.instance().lineage().formerId()).isEqualTo(3);
        assertThat(rejoining.status().applying()).isTrue();
        assertThat(rejoining.latestEnd()).isEqualTo(new Position(2, 4));
    }

    @Test
    void describesTheConstants() throws Exception {
        assertSame("Instance", "Stage", Stage.values());
        assertSame("Instance", "Repair", Repair.Step.values());
        assertSame("Snapshot", "Kind", KnownSnapshot.Kind.values());
        assertSame("Report", "Obstacle", Obstacle.Kind.values());
    }

    private static void assertSame(String message, String name, Enum<?>[] constants) throws Exception {
        List<EnumValueDescriptor> described =
                type(message).findEnumTypeByName(name).getValues();
        assertThat(described.stream().map(value -> value.getName() + "=" + value.getNumber()))
                .containsExactlyElementsOf(Stream.of(constants)
                        .map(constant -> constant.name() + "=" + constant.ordinal())
                        .toList());
    }
}
