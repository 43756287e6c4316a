/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.files.DurableFiles;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The first write to a WAL has an entry and a hard state for each initial member. A crash can cut it after each. */
@Tag("slow")
@Timeout(180)
class TornFirstWriteTest extends AutopilotInstances {
    private static final int FIRST_WRITE_OFFSET = 4096;

    @BeforeEach
    void useH2WithoutTheAutopilot() {
        common.put("autopilot", "false");
        common.put("storage", "h2");
    }

    private void cutAfter(int records, String name) throws IOException {
        instance(name).launch().close();
        DurableFiles.deleteTree(work.resolve(name).resolve("member/store-h2")); // a crash leaves it empty
        Path folder = work.resolve(name).resolve("member/wal");
        Path file = folder.resolve("0000000000000000-0000000000000000.wal");
        byte[] content = Files.readAllBytes(file);
        int end = FIRST_WRITE_OFFSET;
        for (int i = 0; i < records; i++) {
            long frame = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN).getLong(end);
            end += Long.BYTES + (int) frame + (int) ((frame >>> 56) & 7); // the length, and the padding
        }
        Arrays.fill(content, end, content.length, (byte) 0);
        Files.write(file, content);

        WalContent left = Wal.read(folder).orElseThrow();
        assertThat(left.lastIndex()).isEqualTo((records + 1) / 2);
        assertThat(left.state().commit()).isEqualTo(records / 2);
    }

    private EmbeddedMember launch(String name, String... changes) {
        return keep(instance(name, changes).launch());
    }

    /** Of three members, one has never started. */
    @ParameterizedTest
    @CsvSource({"1,0", "1,1", "1,2", "3,0", "3,1", "3,2", "3,3", "3,4", "3,5", "3,6"})
    void formsTheWholeCluster(int size, int records) throws Exception {
        seeds = SEEDS.subList(0, size);
        List<String> majority = seeds.subList(0, size / 2 + 1);
        for (String name : majority) {
            cutAfter(records, name);
        }

        List<EmbeddedMember> members = seeds.stream().map(this::launch).toList();

        for (EmbeddedMember member : members) {
            member.ready().get(15, TimeUnit.SECONDS);
            confirm(() -> member.client().put("k", "v"));
            assertThat(names(member, false)).isEqualTo(seeds);
        }
    }

    @Test
    void refusesAnotherInitialClusterIfOnlyTheFirstEntryIsLeft() throws IOException {
        cutAfter(1, "a");

        assertThatThrownBy(() -> launch("a", "initial-cluster=a=" + url("a")))
                .hasMessageContaining("lacks some of the initial members");
    }
}
