/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Extent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A member that was stopped or killed starts with another engine, and is killed before each file operation of the
 * conversion. Exactly one store then counts, and the next start has all keys, leases and users, whichever engine it
 * names. {@link ConversionKillIT} kills real processes.
 */
@Timeout(300)
@Tag("slow")
class InterruptedEngineChangeTest {
    private static final long LATE_LEASE = 78;

    private final Random random = TestSeed.random();

    @TempDir
    Path work;

    /** Returns each pair of engines with each kind of stop. */
    static List<Arguments> changes() {
        List<Arguments> all = new ArrayList<>();
        for (int step = 1; step < Members.ENGINES.size(); step++) {
            for (boolean clean : List.of(true, false)) {
                for (int i = 0; i < Members.ENGINES.size(); i++) {
                    String target = Members.ENGINES.get((i + step) % Members.ENGINES.size());
                    all.add(Arguments.of(Members.ENGINES.get(i), target, clean));
                }
            }
        }
        return all;
    }

    /** The covering selection has each engine once as the source and once as the target, and both kinds of stop. */
    static List<Arguments> interruptedChanges() {
        List<Arguments> all = changes();
        int first = TestSeed.random().nextBoolean() ? 0 : all.size() / 2;
        return Extent.choose(List.of(all.get(first), all.get(first + 4), all.get(first + 5)), all);
    }

    @ParameterizedTest(name = "from {0} to {1}, clean stop: {2}")
    @MethodSource("changes")
    void keepsKeysLeasesAndUsers(String source, String target, boolean clean) throws IOException {
        Path data = work.resolve("data");
        String written = create(data, source, clean);

        requireContent(ObservedFiles.quick(data), target, written);
    }

    @ParameterizedTest(name = "from {0} to {1}, clean stop: {2}")
    @MethodSource("interruptedChanges")
    void startsWithOneStoreAfterAKillAtEachStep(String source, String target, boolean clean) throws IOException {
        Path data = work.resolve("data");
        String written = create(data, source, clean);
        Path oldStore = StoreFolders.store(data.resolve("member"), StoreFolders.latest(source));
        Path marker = data.resolve("member/discard-" + StoreFolders.latest(source));
        Interruptions states = Interruptions.until(
                () -> !Files.exists(oldStore) && !Files.exists(marker),
                data,
                files -> requireContent(files, target, written));
        assertThat(states.count()).isGreaterThan(5);

        Set<String> counted = new HashSet<>();
        states.forEach(files -> {
            assertThat(DataDir.storedEngines(files)).hasSize(1);
            counted.add(DataDir.storedEngine(files).orElseThrow());
            requireContent(files, Members.ENGINES.get(random.nextInt(Members.ENGINES.size())), written);
        });
        assertThat(counted).containsExactlyInAnyOrder(source, target);
        if (Extent.EXHAUSTIVE) {
            for (String engine : Members.ENGINES) {
                states.forEach(files -> requireContent(files, engine, written));
            }
        }
    }

    /** A power loss could undo such a commit. The next start would then delete the new store, too. */
    @Test
    void keepsTheOldStoreUntilTheCommitIsDurable() throws IOException {
        Path data = work.resolve("data");
        String written = create(data, "h2", true);
        Path member = data.resolve("member");
        Path failing = ObservedFiles.of(data, (operation, paths) -> {
            if (operation.equals("sync") && paths.contains(member) && Files.exists(member.resolve("discard-h2"))) {
                throw new IOException("Input/output error");
            }
        });

        assertThatThrownBy(() -> Members.start(failing, null, "bbolt").close())
                .hasMessageContainingAll("Input/output error", "start again with storage bbolt");
        assertThat(member.resolve("store-h2")).isNotEmptyDirectory();
        DataDir.open(failing, null).close();
        assertThat(member.resolve("store-h2")).isNotEmptyDirectory();

        Files.move(member.resolve("discard-h2"), member.resolve("discard-bbolt")); // the power loss
        requireContent(ObservedFiles.quick(data), "h2", written);
    }

    /** Creates a stopped member, and returns its content. After an unclean stop, only the WAL has the last writes. */
    private String create(Path data, String engine, boolean clean) throws IOException {
        try (EmbeddedMember member = Members.start(ObservedFiles.quick(data), null, engine)) {
            Members.fill(member, random);
            addUser(member, "early");
        }
        String written;
        FileTree running;
        try (EmbeddedMember member = Members.start(ObservedFiles.quick(data), null, engine)) {
            member.leases().grant(new LeaseGrantRequest(3600, LATE_LEASE)).join();
            member.kv()
                    .put(PutRequest.of(Bytes.utf8("late"), Bytes.utf8("value")).withLease(LATE_LEASE))
                    .join();
            addUser(member, "late");
            written = content(member);
            running = FileTree.readSettled(data);
        }
        if (!clean) {
            running.write(data);
        }
        return written;
    }

    private static void addUser(EmbeddedMember member, String name) {
        member.auth().roleAdd(name).join();
        member.auth().userAdd(AuthUserAddRequest.withoutPassword(name)).join();
        member.auth().userGrantRole(name, name).join();
    }

    private static String content(EmbeddedMember member) {
        List<Object> parts = new ArrayList<>(List.of(Members.content(member)));
        LeaseTimeToLiveResponse lease =
                member.leases().timeToLive(LATE_LEASE, true).join();
        parts.addAll(List.of(lease.grantedTtlSeconds(), lease.keys()));
        for (String user : member.auth().userList().join().names()) {
            parts.add(user + "=" + member.auth().userGet(user).join().names());
        }
        return parts.toString();
    }

    /** Starts the member with an engine, whose store must then be the only one on the disk. */
    private static void requireContent(Path data, String engine, String written) throws IOException {
        try (EmbeddedMember member = Members.start(data, null, engine)) {
            assertThat(content(member)).isEqualTo(written);
        }
        assertThat(StoreFolders.engines(data.resolve("member"))).containsExactly(StoreFolders.latest(engine));
        assertThat(StoreFolders.suffixes(data.resolve("member"), "discard-")).isEmpty();
        assertThat(Files.exists(data.resolve("member/snap/converting.tmp"))).isFalse();
    }
}
