/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.model.Member;
import dev.quorate.membership.Membership;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalOptions;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DirectoryLock;
import dev.quorate.server.feature.autopilot.InstanceFolder;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.raft.RaftBootstrap;
import dev.quorate.server.raft.SurvivorLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A forced recovery is killed before each of its file operations. */
class InterruptedRecoveryTest {
    private static final long OLD = 7;
    private static final long NEW = 8;
    private static final Entry UNCOMMITTED = new Entry(2, 3, EntryType.NORMAL, Bytes.utf8("write"));

    @TempDir
    Path root;

    private static Member member(long id) {
        return new Member(id, "m" + id, List.of("http://m" + id + ":2380"), List.of(), false);
    }

    static Bytes record(long clusterId) {
        return new ProtoWriter()
                .bytes(1, MemberRecords.encode(member(1)))
                .varint(2, Instance.Stage.MEMBER.ordinal())
                .varint(3, clusterId)
                .toBytes();
    }

    private static WalContent log(Path data) {
        return Wal.read(data.resolve("member/wal")).orElseThrow();
    }

    private SurvivorLog createOldLog() {
        try (DirectoryLock lock = new DirectoryLock()) {
            InstanceFolderTest.open(root, lock).write(record(OLD));
        }
        try (Wal wal = Wal.create(
                WalOptions.of(root.resolve("member/wal"), root.resolve("member/snap"), Bytes.EMPTY), 1, OLD)) {
            wal.append(RaftBootstrap.of(List.of(member(1), member(2))).bootstrap(), new HardState(1, 0, 2));
            wal.append(List.of(UNCOMMITTED), new HardState(2, 2, 2));
        }
        return new SurvivorLog(1, OLD, RaftBootstrap.of(log(root)).log(), 0, Membership.of(List.of()));
    }

    @Test
    @Tag("slow")
    void leavesTheOldOrTheNewHistoryWithTheWholeLog() throws IOException {
        SurvivorLog old = createOldLog();
        Interruptions.Step recover = data -> {
            try (DirectoryLock lock = new DirectoryLock()) {
                InstanceFolder folder = InstanceFolderTest.open(data, lock);
                folder.replaceLog(record(NEW), old, old.wholeAlone(member(1).peerUrls()));
            }
        };
        Set<Long> outcomes = new TreeSet<>();

        Interruptions.of(root, recover).forEach(data -> {
            try (DataDir unchanged = DataDir.openReadOnly(data, null)) {
                assertThat(Wal.read(unchanged.wal()).orElseThrow().entries()).contains(UNCOMMITTED);
            }
            try (DirectoryLock lock = new DirectoryLock()) {
                InstanceFolder folder = InstanceFolderTest.open(data, lock);
                long clusterId =
                        Instance.decode(Objects.requireNonNull(folder.read())).clusterId();
                outcomes.add(clusterId);
                assertThat(log(data).clusterId()).isEqualTo(clusterId);
                assertThat(log(data).entries()).contains(UNCOMMITTED).hasSize(clusterId == OLD ? 3 : 4);
            }
            if (log(data).clusterId() == OLD) {
                recover.run(data);
            }
            assertThat(log(data).state().commit()).isEqualTo(4);
            assertThat(root.resolve("member").toFile().list()).noneMatch(name -> name.startsWith("recovered"));
        });
        assertThat(outcomes).containsExactly(OLD, NEW);
    }

    @Test
    void keepsTheLogOnItsOwnDisk(@TempDir Path disk) throws IOException {
        Path link = Files.createDirectory(root.resolve("member")).resolve("wal");
        Files.createSymbolicLink(link, disk);
        Files.createDirectory(disk.resolve("lost+found"));
        SurvivorLog old = createOldLog();

        try (DirectoryLock lock = new DirectoryLock()) {
            InstanceFolder folder = InstanceFolderTest.open(root, lock);
            folder.replaceLog(record(NEW), old, old.wholeAlone(member(1).peerUrls()));
        }

        assertThat(link).isSymbolicLink();
        assertThat(disk.resolve("lost+found")).exists();
        assertThat(Wal.read(disk).orElseThrow().clusterId()).isEqualTo(NEW);
    }

    @Test
    void finishesTheRecoveryOfAnEarlierReleaseThatHasEmptiedTheDisk(@TempDir Path disk) throws IOException {
        createOldLog();
        Path wal = root.resolve("member/wal");
        Files.move(wal, Files.createDirectory(root.resolve("member/recovered")).resolve("wal"));
        Files.createSymbolicLink(wal, disk);

        DataDir.open(root, null).close();

        assertThat(Wal.read(disk).orElseThrow().entries()).contains(UNCOMMITTED);
        assertThat(root.resolve("member/recovered")).doesNotExist();
    }

    @Test
    void keepsTheOldLogAndRecordIfTheNewOneIsMissing() throws IOException {
        createOldLog();
        Files.createDirectories(root.resolve("member/recovered/wal"));
        Files.write(root.resolve("member/recovered/autopilot"), record(NEW).toArray());
        byte[] oldRecord = Files.readAllBytes(root.resolve("member/autopilot"));

        assertThatThrownBy(() -> DataDir.open(root, null)).hasMessageContaining("forced recovery is missing");

        assertThat(log(root).entries()).contains(UNCOMMITTED);
        assertThat(root.resolve("member/autopilot")).hasBinaryContent(oldRecord);
        DataDir.openReadOnly(root, null).close(); // the locks are released
    }

    @Test
    void acceptsNoOtherRecordAfterAFlippedBit() throws IOException {
        try (DirectoryLock lock = new DirectoryLock()) {
            InstanceFolder folder = InstanceFolderTest.open(root, lock);
            folder.write(record(OLD));
            Path file = root.resolve("member/autopilot");
            byte[] whole = Files.readAllBytes(file);
            assertThat(Instance.decode(Bytes.wrap(whole))).isEqualTo(Instance.decode(record(OLD))); // as 0.0.6 reads it
            for (int bit = 0; bit < 8 * whole.length; bit++) {
                byte[] changed = whole.clone();
                changed[bit / 8] ^= (byte) (1 << (bit % 8));
                Files.write(file, changed);
                assertThat(Instance.tryDecode(Objects.requireNonNull(folder.read())))
                        .as("bit %d", bit)
                        .isIn(null, Instance.decode(record(OLD)));
            }
        }
    }
}
