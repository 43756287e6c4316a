/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.StoreConversion;
import dev.quorate.tests.harness.CommandLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each check and each dry run leaves the names, bytes, modes and times of all files as they were. */
@Timeout(300)
@Tag("slow")
class ReadOnlyCommandsTest {
    private static final FileTime LONG_AGO = FileTime.fromMillis(1_000_000_000_000L);

    private final Random random = TestSeed.random();
    private final CommandLines lines = new CommandLines(() -> {});

    @TempDir
    Path work;

    private Path root() {
        return work.resolve("root");
    }

    /** Returns the commands that lock the data directory. */
    private static List<String> commands(String target, String flags) {
        return List.of(
                "quoratectl storage check DIR/data" + flags,
                "quoratectl snapshot save DIR/../saved.db --data-dir DIR/data" + flags,
                "quoratectl storage convert DIR/data --dry-run --to " + target + flags,
                "etcdutl defrag --data-dir DIR/data --dry-run" + flags,
                "etcdutl migrate --data-dir DIR/data --target-version 3.6 --dry-run" + flags);
    }

    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "rocksdb", "h2"})
    void changesNothingAfterAStopAndAfterAKill(String engine) throws IOException {
        boolean separate = random.nextBoolean();
        Path wal = root().resolve(separate ? "wal" : "data/member/wal");
        String other = Members.ENGINES.get((Members.ENGINES.indexOf(engine) + 1) % Members.ENGINES.size());
        List<String> commands = new ArrayList<>(commands(other, separate ? " --wal-dir DIR/wal" : ""));
        FileTree killed;
        try (EmbeddedMember member =
                Members.start(ObservedFiles.quick(root().resolve("data")), ObservedFiles.quick(wal), engine)) {
            Members.fill(member, random);
            for (String command : commands) {
                assertThat(lines.run(command, root())).startsWith("1 ").contains("in use");
            }
            killed = FileTree.readSettled(root());
        }
        if (engine.equals("bbolt")) {
            commands.add("etcdutl hashkv DIR/data/member/snap/db");
            commands.add("etcdutl snapshot status DIR/data/member/snap/db");
            commands.add("etcdutl snapshot restore DIR/data/member/snap/db --skip-hash-check --dry-run"
                    + " --data-dir DIR/new --wal-dir DIR/new-wal");
        }
        check(commands);
        Files.delete(root().resolve("data/member/LOCK")); // as in a directory of etcd
        Files.delete(wal.resolve("lock.tmp"));
        check(commands);
        killed.write(root());
        check(commands);
    }

    @Test
    void changesNothingAfterAnInterruptedConversion() throws IOException {
        Members.create(root().resolve("data"), null, "h2", random);
        Interruptions.of(root(), files -> StoreConversion.run(files.resolve("data"), "bbolt", bytes -> {}))
                .forEach(files -> check(commands("rocksdb", "")));
    }

    @Test
    void changesNothingAfterInterruptedCommandsOfEarlierReleases() throws IOException {
        Path data = root().resolve("data");
        Members.create(data, null, "h2", random);
        Files.move(data.resolve("member/store-h2"), data.resolve("member/converted-h2"));
        Files.writeString(data.resolve("member/snap/db"), "the old store");
        Files.createDirectory(data.resolve("member/converting.tmp"));
        check(commands("bbolt", ""));
        Files.createDirectory(data.resolve("member.v2"));
        Files.move(
                data.resolve("member"),
                Files.createDirectory(data.resolve("importing.tmp")).resolve("member"));
        check(commands("bbolt", ""));
    }

    private void check(List<String> commands) throws IOException {
        FileTree before = FileTree.read(root());
        for (String name : before.entries().keySet()) {
            Files.setLastModifiedTime(root().resolve(name), LONG_AGO); // reveals files that exist only briefly
        }
        for (String command : commands) {
            assertThat(lines.run(command, root())).as(command).startsWith("0 ");
            assertThat(FileTree.read(root()).entries()).as(command).isEqualTo(before.entries());
            for (String name : before.entries().keySet()) {
                assertThat(Files.getLastModifiedTime(root().resolve(name)))
                        .as("%s after %s", name, command)
                        .isEqualTo(LONG_AGO);
            }
        }
    }
}
