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
import dev.quorate.server.autopilot.state.History;
import dev.quorate.server.autopilot.state.Instance.Stage;
import dev.quorate.server.autopilot.state.Obstacle;
import dev.quorate.server.autopilot.state.Repair;
import dev.quorate.server.autopilot.state.Report;
import dev.quorate.server.backup.KnownSnapshot;
import dev.quorate.server.node.Position;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code autopilot.proto} describes what the server's own codec reads and writes. */
class AutopilotProtoTest {
    private static final String SELF = "{\\\"id\\\":1,\\\"peerURLs\\\":[\\\"http://a:2380\\\"],\\\"name\\\":\\\"a\\\"}";

    private static Descriptor type(String name) throws Exception {
        Path file = Path.of("..", "support", "wire", "target", "autopilot.desc");
        FileDescriptorSet files = FileDescriptorSet.parseFrom(Files.readAllBytes(file));
        return FileDescriptor.buildFrom(files.getFile(0), new FileDescriptor[0]).findMessageTypeByName(name);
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
                has_leader: true leader_id: 5 forcing: true
                """);

        assertThat(report.status()).isEqualTo(new Report.Status(true, false, true, false, 5, null));
        assertThat(report.instance().history().forks())
                .containsExactly(new History.Fork(6, 10, new Position(2, 12), 5, 9));
        assertThat(report.instance().repair().file().revision()).isEqualTo(4);

        Report rejoining = decode("""
                instance {
                  self: "SELF" stage: REJOINING cluster_id: 7 members: "[]\\n" former_id: 3 repair: CORRUPT
                  former { self: "SELF" stage: MEMBER cluster_id: 7 members: "[]\\n" }
                }
                applying: true copy_end { term: 2 index: 4 }
                """);

        assertThat(rejoining.instance().history().formerId()).isEqualTo(3);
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
