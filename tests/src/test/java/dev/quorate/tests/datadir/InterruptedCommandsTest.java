/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.server.offline.SnapshotRestore;
import dev.quorate.server.offline.StoppedMember;
import dev.quorate.server.offline.StoreConversion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each command that changes a data directory is killed before each of its file operations. The old or the new data then
 * starts, or the start is refused with the remedy, and the command can be run again.
 */
@Timeout(300)
@Tag("slow")
class InterruptedCommandsTest {
    private final Random random = TestSeed.random();

    @TempDir
    Path work;

    private Path root;

    @BeforeEach
    void createRoot() throws IOException {
        root = Files.createDirectory(work.resolve("root"));
    }

    private static Path data(Path files) {
        return files.resolve("data");
    }

    @Test
    void restoresAgainOrStartsWithTheSnapshot() throws IOException {
        Path snapshot = work.resolve("saved.db");
        String saved = Members.save(snapshot, random);
        String engine = Members.ENGINES.get(random.nextInt(Members.ENGINES.size()));
        Interruptions.Step restore = files -> SnapshotRestore.of(snapshot, data(files))
                .storage(engine)
                .walDir(files.resolve("wal"))
                .bumpRevision(0)
                .run();
        Interruptions states = Interruptions.of(root, restore);
        assertThat(states.count()).isGreaterThan(15);

        states.forEach(files -> {
            if (!Files.exists(data(files).resolve("member"))) {
                if (FileTree.read(root).entries().size() > 2) { // more than an empty data directory
                    assertThatThrownBy(() -> Members.content(data(files), files.resolve("wal")))
                            .isInstanceOf(BootException.class)
                            .hasMessageContaining("quoratectl snapshot restore");
                }
                restore.run(files);
            }
            assertThat(Members.content(data(files), files.resolve("wal"))).isEqualTo(saved);
            assertThat(data(root).toFile().list()).containsExactly("member");
        });
    }

    /** Converts from and to each engine, in one of the two possible orders. */
    @Test
    void convertsAgainOrStartsWithEitherStore() throws IOException {
        List<String> engines = new ArrayList<>(Members.ENGINES);
        Collections.shuffle(engines, random);
        String written = Members.create(data(root), null, engines.get(0), random);
        for (int i = 0; i < engines.size(); i++) {
            checkConversion(engines.get((i + 1) % engines.size()), written);
        }
    }

    @Test
    void convertsTheLayoutOfRocksDbAgainOrStartsWithEitherStore() throws IOException {
        Files.createDirectories(data(root).resolve("member/store-rocksdb"));
        checkConversion("rocksdb", Members.create(data(root), null, "rocksdb", random));
        assertThatThrownBy(() -> StoreConversion.check(data(root), "rocksdb", "rocksdb"))
                .hasMessageContaining("already");
    }

    private void checkConversion(String engine, String written) throws IOException {
        String source = DataDir.storedEngines(data(root)).get(0);
        String target = StoreFolders.latest(engine);
        Interruptions.Step convert = files -> StoreConversion.run(data(files), engine, bytes -> {});
        Interruptions states = Interruptions.of(root, convert);

        Set<String> started = new HashSet<>();
        states.forEach(files -> {
            started.addAll(DataDir.storedEngines(data(files)));
            assertThat(Members.content(data(files), null)).isEqualTo(written);
            assertThat(FileTree.read(root).entries().keySet())
                    .noneMatch(name -> name.contains("discard") || name.contains("converting"));
        });
        assertThat(started).containsExactlyInAnyOrder(source, target);
        states.forEach(files -> {
            if (DataDir.storedEngines(data(files)).equals(List.of(source))) {
                convert.run(files);
                assertThat(Members.content(data(files), null)).isEqualTo(written);
            }
            assertThat(DataDir.storedEngines(data(files))).containsExactly(target);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "rocksdb", "h2"})
    void defragmentsAgain(String engine) throws IOException {
        check(engine, files -> {
            try (StoppedMember member = StoppedMember.open(data(files))) {
                member.defragment();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "rocksdb", "h2"})
    void changesTheStorageVersionAgain(String engine) throws IOException {
        check(engine, files -> {
            try (StoppedMember member = StoppedMember.open(data(files))) {
                assertThat(member.storageVersion()).isIn("", "3.6.0", "3.7.0");
                member.setStorageVersion("3.6.0");
            }
        });
    }

    /** Checks a command that keeps the keys. */
    private void check(String engine, Interruptions.Step command) throws IOException {
        String written = Members.create(data(root), null, engine, random);
        Interruptions states = Interruptions.of(root, command);
        assertThat(states.count()).isGreaterThan(1);
        states.forEach(files -> assertThat(Members.content(data(files), null)).isEqualTo(written));
        states.forEach(files -> {
            command.run(files);
            assertThat(Members.content(data(files), null)).isEqualTo(written);
        });
    }
}
