/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.model.KeyValue;
import dev.quorate.api.seed.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Damages logs and snapshots at random. Each must give an error with file and offset, or the complete data if the
 * damage is in bytes without a meaning. {@code -Dquorate.damages=500} tries more.
 */
final class DamagedDataTest {
    private static final int COUNT = Integer.getInteger("quorate.damages", 100);
    private static final long SEED = TestSeed.VALUE;
    private static final int SECTOR = 512;

    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "log:wal/0000000000000000-0000000000000000.wal",
                "snapshot:wal/0000000000000000-0000000000000000.wal",
                "snapshot:snap/0000000000000002-000000000000003e.snap"
            })
    @Tag("slow")
    void reportsFileAndOffset(String target) throws IOException {
        int colon = target.indexOf(':');
        RecordedMember.unpack(target.substring(0, colon), folder);
        Path file = folder.resolve("member").resolve(target.substring(colon + 1));
        List<KeyValue> expected =
                RecordedMember.expected(folder.resolve("expected.json")).keys();
        byte[] original = Files.readAllBytes(file);
        int harmless = 0;
        for (int i = 0; i < COUNT; i++) {
            long seed = SEED + i;
            Files.write(file, damaged(original, new Random(seed)));
            String description = "run again with -Dquorate.damages=1 -Dquorate.seed=" + seed;
            List<KeyValue> keys = new ArrayList<>();
            try {
                Migration.of(folder, RecordedMember.CLOCK)
                        .hidden(false)
                        .transformer((nodes, sink) -> new DefaultTransformer(node -> 0).transform(nodes, keys::add))
                        .dryRun(count -> {});
            } catch (RuntimeException e) {
                assertThat(e).as(description).hasMessageMatching("(?s).*" + file.getFileName() + ", offset \\d+: .*");
                assertThatThrownBy(
                                () -> Migration.of(folder, RecordedMember.CLOCK).run(count -> {}))
                        .as(description)
                        .hasMessage(e.getMessage());
                assertThat(folder.toFile().list()).as(description).containsExactlyInAnyOrder("member", "expected.json");
                continue;
            }
            keys.sort(Comparator.comparing(KeyValue::key));
            assertThat(keys).as(description).isEqualTo(expected);
            harmless++;
        }
        assertThat(harmless).as("accepted files, seed %s", SEED).isLessThan(COUNT / 4);
    }

    private static byte[] damaged(byte[] original, Random random) {
        int used = original.length;
        while (original[used - 1] == 0) {
            used--;
        }
        byte[] data = original.clone();
        int from = random.nextInt(used);
        int length = Math.min(1 + random.nextInt(2 * SECTOR), used - from);
        switch (random.nextInt(4)) {
            case 0 -> data[from] ^= (byte) (1 << random.nextInt(8));
            case 1 -> {
                for (int i = from; i < from + length; i++) {
                    data[i] = (byte) random.nextInt(256);
                }
            }
            case 2 -> { // a block that was never written, in front of the last record
                int end = Math.min(from + length, used - SECTOR);
                for (int i = Math.min(from, end - 1); i < end; i++) {
                    data[i] = 0;
                }
            }
            default -> { // no record ends at an odd offset
                byte[] start = new byte[from | 1];
                System.arraycopy(original, 0, start, 0, Math.min(start.length, used - 1));
                data = start;
            }
        }
        return data;
    }
}
