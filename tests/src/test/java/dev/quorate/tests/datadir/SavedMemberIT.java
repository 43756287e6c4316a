/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The memory of {@code snapshot save --data-dir}. */
@Tag("extended")
@Timeout(300)
class SavedMemberIT {
    private static final int VALUE_BYTES = 200_000;
    private static final int VALUES = 1000;

    @TempDir
    Path work;

    @Test
    void appliesAWalThatIsLargerThanTheHeap() throws IOException, InterruptedException {
        Path data = work.resolve("data");
        Members.start(data, null, "bbolt").close();
        Path folder = data.resolve("member/wal");
        WalContent log = Wal.read(folder).orElseThrow();
        try (Wal wal = Wal.open(WalOptions.of(folder, data.resolve("member/snap"), Bytes.EMPTY), log)) {
            for (int i = 1; i <= VALUES; i++) {
                PutRequest put = PutRequest.of(Bytes.utf8("key" + i), Bytes.wrap(new byte[VALUE_BYTES]));
                Bytes command = Commands.encode(CommandHeader.of(i), new Command.Put(put));
                wal.append(
                        List.of(new Entry(log.lastTerm(), log.lastIndex() + i, EntryType.NORMAL, command)),
                        log.state());
            }
        }
        String program =
                TestPrograms.quorate().resolveSibling("../bin/quoratectl").toString();
        Path file = work.resolve("saved.db");

        Program save = Program.run(
                List.of(program, "snapshot", "save", file.toString(), "--data-dir", data.toString()),
                Map.of("QUORATE_JAVA_OPTS", "-Xmx64m"));

        assertThat(save.out()).as(save.err()).contains("Snapshot saved");
        assertThat(Files.size(file)).isGreaterThan((long) VALUES * VALUE_BYTES);
    }
}
