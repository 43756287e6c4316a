/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.offline.BackupFetch.Step;
import dev.quorate.server.offline.MemberSnapshot;
import dev.quorate.tests.harness.CommandLines;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code snapshot save --data-dir}. {@link UncommittedTailTest} has the members of a cluster. */
@Timeout(300)
@Tag("slow")
class SavedMemberTest {
    private static final String SAVE = "quoratectl snapshot save DIR/saved.db --data-dir DIR/data";

    private final Random random = TestSeed.random();
    private final CommandLines lines = new CommandLines(() -> {});

    @TempDir
    Path work;

    private Path data() {
        return work.resolve("data");
    }

    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "h2", "rocksdb", "rocksdb2"})
    void savesEachStateOfAStoppedMember(String store) throws IOException {
        Path restored = work.resolve("restored");
        MemberConfig config = MemberConfig.DEFAULTS
                .with(Flags.STORAGE, "bbolt")
                .with(Flags.DATA_DIR, restored)
                .with(Flags.UNSAFE_NO_FSYNC, true);
        for (StoppedStates.State state : new StoppedStates(data(), store, random).create()) {
            state.files().write(data());
            String flags = "";
            if (random.nextBoolean() && !state.name().equals("interrupted commands")) {
                Files.move(data().resolve("member/wal"), data().resolve("separate"));
                assertThat(lines.run(SAVE, work)).startsWith("1 ").contains("--wal-dir");
                flags = " --wal-dir DIR/data/separate";
            }
            FileTree before = FileTree.read(data());

            assertThat(lines.run(SAVE + " --no-clobber=false" + flags, work))
                    .as(state.name())
                    .startsWith("0 Snapshot saved")
                    .containsPattern("\nCluster ID [0-9a-f]+, term [1-9][0-9]*, index [1-9][0-9]*\n");

            assertThat(FileTree.read(data()).entries()).as(state.name()).isEqualTo(before.entries());
            assertThat(names()).noneMatch(name -> name.startsWith("quorate-save-") || name.endsWith(".part"));
            assertThat(lines.run("etcdutl snapshot restore DIR/saved.db --data-dir DIR/restored", work))
                    .startsWith("0 ");
            try (RunningMember member = StoppedStates.start(config)) {
                assertThat(StoppedStates.content(member.services()))
                        .as(state.name())
                        .isEqualTo(state.content());
            }
            DurableFiles.deleteTree(restored);
        }
    }

    @Test
    void refusesADamagedWalAndKeepsTheFormerFile() throws IOException {
        Members.create(data(), null, "h2", random);
        Files.writeString(work.resolve("saved.db"), "former");
        Path wal = data().resolve("member/wal/0000000000000000-0000000000000000.wal");
        byte[] bytes = Files.readAllBytes(wal);
        bytes[30] ^= 1;
        Files.write(wal, bytes);

        assertThat(lines.run(SAVE, work)).startsWith("1 ").contains("no snapshot was saved", ".wal");
        assertThat(work.resolve("saved.db")).hasContent("former");
        assertThat(names()).containsExactly("data", "saved.db");
    }

    @Test
    void reportsItsStepsAndCopiesOnlyAStoreThatLagsBehindItsWal() throws IOException {
        for (StoppedStates.State state :
                new StoppedStates(data(), "h2", random).create().subList(0, 2)) {
            state.files().write(data());
            Set<Step> steps = new LinkedHashSet<>();
            Path scratch = Files.createDirectory(work.resolve(state.name()));

            new MemberSnapshot(data(), scratch, (step, done, total) -> steps.add(step), text -> {}).write(null);

            assertThat(steps)
                    .containsExactlyElementsOf(
                            state.name().equals("killed")
                                    ? List.of(Step.LOAD, Step.INDEX, Step.REPLAY, Step.WRITE)
                                    : List.of(Step.WRITE));
        }
    }

    @Test
    void noticesAServerThatIgnoresTheLocks() throws IOException {
        Members.create(data(), null, "h2", random);
        MemberSnapshot save = new MemberSnapshot(
                data(), Files.createDirectory(work.resolve("scratch")), (step, done, total) -> startEtcd(), text -> {});

        assertThatThrownBy(() -> save.write(null)).hasMessageContaining("have changed while they were read");
    }

    private void startEtcd() {
        try {
            Files.writeString(data().resolve("member/snap/db"), "a new store");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void refusesWhatWouldHaveNoEffectOrDoHarm() throws IOException {
        Members.create(data(), null, "bbolt", random);

        assertThat(lines.run(SAVE + " --latest --endpoints a", work)).contains("remove --latest, --endpoints");
        assertThat(lines.run("quoratectl snapshot save DIR/saved.db --wal-dir DIR", work))
                .contains("needs --data-dir");
        assertThat(lines.run("quoratectl snapshot save DIR/member/snap/db --data-dir DIR", data()))
                .startsWith("1 ")
                .contains("name a file outside");
        assertThat(lines.run(SAVE + "/member", work)).contains("name the directory that contains");
        assertThat(lines.run(SAVE.replace("quoratectl", "etcdctl"), work)).contains("unknown flag");
        assertThat(names()).containsExactly("data");

        List<String> words = Stream.of(SAVE.split(" "))
                .map(word -> word.replace("DIR", work.toString()))
                .toList();
        CommandLines.runInRealTime(words, Map.of("ETCDCTL_ENDPOINTS", "a,b,c"), "");
        assertThat(lines.run(SAVE + " --no-clobber", work)).contains("already exists");
    }

    @Test
    void namesWhyItCannotReachTheMember() throws IOException {
        Members.create(data(), null, "bbolt", random);

        assertThat(lines.run(SAVE + "/member/snap/db", work)).startsWith("1 ").doesNotContain("does not exist");
        if (data().toFile().setExecutable(false)) {
            boolean denied = !Files.isExecutable(data()); // never for root
            String output = lines.run(SAVE, work);
            assertThat(data().toFile().setExecutable(true)).isTrue();
            assertThat(output).contains(denied ? "permission denied: run as the owner" : "Snapshot saved");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--data-dir DIR/new", "--database-url postgres://app@127.0.0.1/app --dry-run"})
    void restoreOfADirectoryNamesTheCommand(String target) {
        Members.create(data(), null, "h2", random);

        assertThat(lines.run("quoratectl snapshot restore DIR/data " + target, work))
                .startsWith("1 ")
                .contains("quoratectl snapshot save FILE --data-dir " + data());
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(work)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .sorted()
                    .toList();
        }
    }
}
