/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.platform.Clock;
import dev.quorate.migrate.MigrationReport.Omitted;
import dev.quorate.migrate.MigrationReport.Reason;
import dev.quorate.server.offline.StoredKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Migrates data directories that real etcd members have written. */
final class MigrationTest {
    private static final Path SHARED = Path.of("..", "..", "shared", "fixtures", "v2");

    @TempDir
    private Path folder;

    private MigrationReport migrate(Path dataDir) throws IOException {
        return asEtcdctl(dataDir).run(keys -> {});
    }

    @ParameterizedTest
    @ValueSource(strings = {"log", "snapshot"})
    void givesTheKeysOfEtcdctlMigrate(String name) throws IOException {
        RecordedMember.unpack(name, folder);
        RecordedMember.Expected expected = RecordedMember.expected(folder.resolve("expected.json"));

        MigrationReport report = migrate(folder);

        assertThat(RecordedMember.keys(folder)).containsExactlyElementsOf(expected.keys());
        assertThat(hash(folder)).isEqualTo(expected.hash());
        assertThat(report.keys()).isEqualTo(expected.keys().size());
        assertThat(report.omitted())
                .containsExactly(
                        new Omitted(Reason.HIDDEN, "/_hidden"),
                        new Omitted(Reason.EMPTY_DIRECTORY, "/bare"),
                        new Omitted(Reason.HIDDEN, "/seen/_h"),
                        new Omitted(Reason.USER, "root"),
                        new Omitted(Reason.USER, "u1"),
                        new Omitted(Reason.ROLE, "r1"));
        assertThat(report.mayLackPuts()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"single, 2392736027", "snapped, 3238239718"})
    @Tag("slow")
    void givesTheKeysOfEtcdctlMigrateForMoreData(String name, long hash) throws Exception {
        Path archive = SHARED.resolve(name + ".tar.xz");
        assumeTrue(Files.exists(archive), "missing file " + archive.toAbsolutePath());
        Process tar = new ProcessBuilder("tar", "xf", archive.toAbsolutePath().toString())
                .directory(folder.toFile())
                .inheritIO()
                .start();
        assertThat(tar.waitFor()).isZero();
        RecordedMember.Expected expected = RecordedMember.expected(SHARED.resolve(name + ".v3.json"));

        migrate(folder.resolve(name));

        assertThat(RecordedMember.keys(folder.resolve(name))).containsExactlyElementsOf(expected.keys());
        assertThat(hash(folder.resolve(name))).isEqualTo(hash);
    }

    private static long hash(Path dataDir) throws IOException {
        return Integer.toUnsignedLong(
                StoredKeys.hash(RecordedMember.database(dataDir), 0).hash());
    }

    private static Migration asEtcdctl(Path dataDir) {
        return Migration.of(dataDir, RecordedMember.CLOCK).ttl(TtlMode.KEEP).hidden(false);
    }

    @Test
    void keepsTheOldDataUnchanged() throws IOException {
        RecordedMember.unpack("snapshot", folder);
        Map<String, Bytes> before = files(folder.resolve("member"));

        migrate(folder);

        assertThat(files(folder.resolve("member.v2"))).isEqualTo(before);
        assertThat(folder).isDirectoryNotContaining("glob:**.tmp");
        assertThatThrownBy(() -> migrate(folder)).hasMessageContaining("the member was migrated before");
    }

    @Test
    void writesToAnotherDirectory() throws IOException {
        RecordedMember.unpack("log", folder.resolve("old"));
        Map<String, Bytes> before = files(folder.resolve("old"));
        Path target = folder.resolve("new");

        asEtcdctl(folder.resolve("old")).target(target).run(keys -> {});

        assertThat(files(folder.resolve("old"))).isEqualTo(before);
        assertThat(RecordedMember.keys(target)).hasSize(26);
    }

    private static Map<String, Bytes> files(Path root) throws IOException {
        Map<String, Bytes> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(root)) {
            all.filter(Files::isRegularFile).forEach(file -> {
                try {
                    files.put(root.relativize(file).toString(), Bytes.wrap(Files.readAllBytes(file)));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
        return files;
    }

    @Test
    void givesLeasesToKeysWithATtl() throws IOException {
        RecordedMember.unpack("log", folder);

        asEtcdctl(folder).ttl(TtlMode.LEASE).run(keys -> {});

        assertThat(RecordedMember.keys(folder).stream()
                        .filter(key -> key.lease() != 0)
                        .map(key -> key.key().toUtf8()))
                .containsExactly("/ttl/long", "/ttl/refresh", "/ttldir/in", "_v2/ttldir/");
    }

    @Test
    void omitsKeysWithATtl() throws IOException {
        RecordedMember.unpack("log", folder);

        MigrationReport report = asEtcdctl(folder).ttl(TtlMode.DROP).run(keys -> {});

        assertThat(RecordedMember.keys(folder).stream().map(key -> key.key().toUtf8()))
                .doesNotContain("/ttl/long", "/ttl/refresh")
                .contains("/ttldir/in");
        assertThat(report.count(Reason.TTL)).isEqualTo(3);
    }

    @Test
    void selectsKeysByPrefix() throws IOException {
        RecordedMember.unpack("log", folder);

        asEtcdctl(folder).prefix(Bytes.utf8("/dir/a")).run(keys -> {});

        assertThat(RecordedMember.keys(folder).stream().map(key -> key.key().toUtf8()))
                .containsExactly("/dir/a/b", "/dir/a/c");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/dir/*", "/bare", "/_hidden"})
    void refusesAPrefixThatSelectsNoKey(String prefix) throws IOException {
        RecordedMember.unpack("log", folder);
        Map<String, Bytes> before = files(folder);

        assertThatThrownBy(() -> asEtcdctl(folder).prefix(Bytes.utf8(prefix)).run(keys -> {}))
                .hasMessageContaining("matches no key to migrate");

        assertThat(files(folder)).isEqualTo(before);
    }

    @Test
    void warnsOfEachPropertyThatTheResultLacks() throws IOException {
        RecordedMember.unpack("log", folder);
        Migration migration = asEtcdctl(folder);

        migration.dryRun(keys -> {});
        assertThat(String.join("\n", migration.differences().warnings()))
                .contains("users left out: 2 (root, u1); they cannot log in; --with-auth")
                .contains("roles left out: 1", "directories left out: 2 (/_hidden, /seen/_h)", "not UTF-8: ")
                .contains("lose their TTL: 3 (/ttl/long, /ttl/refresh, /ttldir/in); they never expire; --ttl=lease");

        migration.auth(true).hidden(true).ttl(TtlMode.LEASE).dryRun(keys -> {});
        assertThat(migration.differences().warnings()).hasSize(2).allMatch(line -> line.endsWith("no flag keeps them"));
    }

    @Test
    void changesNothingInADryRun() throws IOException {
        RecordedMember.unpack("log", folder);
        Map<String, Bytes> before = files(folder);

        MigrationReport report = asEtcdctl(folder).dryRun(keys -> {});

        assertThat(report.keys()).isEqualTo(26);
        assertThat(files(folder)).isEqualTo(before);
    }

    @Test
    void passesTheNodesThroughAProgram() throws IOException {
        RecordedMember.unpack("log", folder);
        Path seen = folder.resolve("seen.json");
        // The program writes one key: 8 bytes of length, then a KeyValue with the key "k" and the mod revision 7.
        ProcessBuilder program = new ProcessBuilder(
                "sh", "-c", "cat > '" + seen + "'; printf '\\005\\0\\0\\0\\0\\0\\0\\0\\012\\001k\\030\\007'");

        asEtcdctl(folder)
                .transformer(new ProgramTransformer(program, RecordedMember.CLOCK))
                .run(keys -> {});

        assertThat(RecordedMember.keys(folder)).containsExactly(new KeyValue(Bytes.utf8("k"), 0, 7, 0, Bytes.EMPTY, 0));
        assertThat(Files.readString(seen))
                .startsWith("{\"key\":\"/\",\"dir\":true}{\"key\":\"/bare\",\"dir\":true,\"modifiedIndex\":")
                .contains("{\"key\":\"/empty\",\"value\":\"\",\"modifiedIndex\":6,\"createdIndex\":6}");
    }

    private static KeyValue key(String name, long lease) {
        return new KeyValue(Bytes.utf8(name), 7, 7, 1, Bytes.EMPTY, lease);
    }

    @Test
    void keepsSeveralKeysOfOneRevision() throws IOException {
        RecordedMember.unpack("log", folder);

        asEtcdctl(folder)
                .transformer((nodes, keys) -> List.of(key("a", 0), key("b", 0)).forEach(keys))
                .run(keys -> {});

        assertThat(RecordedMember.keys(folder)).containsExactly(key("a", 0), key("b", 0));
    }

    @Test
    void keepsTheOldMemberIfTheComparisonFails() throws IOException {
        RecordedMember.unpack("log", folder);
        Map<String, Bytes> before = files(folder);

        assertThatThrownBy(() -> asEtcdctl(folder)
                        .transformer((nodes, keys) -> keys.accept(key("a\n", 5)))
                        .run(keys -> {}))
                .hasMessageContaining("the lease of the key \"a\\n\" does not exist");

        assertThat(files(folder)).isEqualTo(before);
    }

    @Test
    void countsTheUsersAndRolesOfTheResult() throws IOException {
        RecordedMember.unpack("log", folder);

        MigrationResult result = asEtcdctl(folder).auth(true).resultOfRun(keys -> {});

        assertThat(result.counts()).isEqualTo(new MigrationResult.Counts(26, 26, 0, 0, 2, 2));
        assertThat(result.hash()).isEqualTo(hash(folder));
    }

    @Test
    void failsWithTheProgram() throws IOException {
        RecordedMember.unpack("log", folder);
        ProcessBuilder program = new ProcessBuilder("sh", "-c", "cat > /dev/null; exit 3");

        assertThatThrownBy(() -> asEtcdctl(folder)
                        .transformer(new ProgramTransformer(program, RecordedMember.CLOCK))
                        .run(keys -> {}))
                .hasMessage("exit status 3");
        assertThat(folder.resolve("member.v2")).doesNotExist();
        assertThat(asEtcdctl(folder).dryRun(keys -> {}).keys()).isEqualTo(26);
    }

    @Test
    void grantsTheSameTtlsWhateverTheClockShows() throws IOException {
        Clock late = new Clock() {
            @Override
            public long monotonicNanos() {
                return 0;
            }

            @Override
            public long wallMillis() {
                return 2 * RecordedMember.CLOCK.wallMillis();
            }
        };

        assertThat(leases(folder.resolve("late"), late))
                .hasSize(3)
                .isEqualTo(leases(folder.resolve("right"), RecordedMember.CLOCK));
    }

    private static List<Bytes> leases(Path dataDir, Clock clock) throws IOException {
        RecordedMember.unpack("log", dataDir);
        Migration.of(dataDir, clock).ttl(TtlMode.LEASE).run(keys -> {});
        return RecordedMember.rows(dataDir, "lease");
    }
}
