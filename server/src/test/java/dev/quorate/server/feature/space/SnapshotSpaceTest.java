/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.runtime.CountedMetrics;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.TransferProgress;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.Volume;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotSpaceTest {
    private static final int MIB = 1 << 20;
    private static final String TOO_LARGE = "does not fit on the disk";

    /** The check that follows that of the space. */
    private static final String FITS = "no snapshot format";

    private final MapStorageEngine engine = new MapStorageEngine(Buckets.ALL);
    private final List<Throwable> faults = new ArrayList<>();
    private long reserveBytes = MIB;
    private long freeBytes = 6 * MIB;
    private String kept = "";

    @TempDir
    Path folder;

    private SnapshotSpace space() {
        return new SnapshotSpace(engine, new Volume(reserveBytes, () -> freeBytes), faults::add, () -> kept);
    }

    private void store(int mib) {
        engine.write(new WriteBatch().put(Buckets.KEY, Bytes.utf8("a"), Bytes.wrap(new byte[mib * MIB])), 1);
    }

    private void receive(int mib, String outcome) {
        ReceivedSnapshots received = ReceivedSnapshots.in(folder, null);
        received.checkSpace(space());
        Snapshot snapshot = new Snapshot(new SnapshotMark(7, 1, ConfState.EMPTY), Bytes.EMPTY);
        assertThatThrownBy(() -> received.receive(
                        snapshot,
                        new ByteArrayInputStream(new byte[mib * MIB]),
                        engine,
                        () -> () -> {},
                        new TransferProgress(() -> 0).begin("", "")))
                .hasMessageContaining(outcome);
    }

    @Test
    void stopsAMemberThatCannotHoldTwoCopiesAndLeavesNoFile() {
        receive(4, TOO_LARGE);
        assertThat(faults.stream().map(FailureText::of))
                .singleElement()
                .asString()
                .contains("its 4194304 bytes", "need 8781824 bytes", "6291456 are free", "enlarge the volume");
        assertThat(folder).isEmptyDirectory();

        freeBytes = 8_781_824;
        receive(4, FITS);
    }

    @Test
    void countsThePresentStoreAsTheSecondCopy() {
        store(4);
        receive(4, FITS);
    }

    @Test
    void needsNoSecondCopyOfFilesThatTheStoreAdopts() {
        assertThat(space().measure().test(5L * MIB, 0L)).isTrue();
        assertThat(space().measure().test(6L * MIB, 0L)).isFalse();
        assertThat(space().reject(6 * MIB, 0, true)).hasMessageContaining("and a margin need 6815744 bytes");
    }

    @Test
    void countsACopyThatIsLargerThanTheSnapshot() {
        SnapshotSpace space = space();
        assertThat(space.measure().test(2L * MIB, 2L * MIB)).isTrue();
        assertThat(space.measure().test(2L * MIB, 4L * MIB)).isFalse();
        assertThat(space.reject(2 * MIB, 4 * MIB, false)).hasMessageContaining("need 6553600 bytes");
        assertThat(space.problems()).hasSize(1);
    }

    @Test
    void waitsForTheInstallationOfAnEarlierSnapshot() throws IOException {
        Files.createFile(folder.resolve("0000000000000005.snap.db"));
        receive(4, TOO_LARGE);
        assertThat(faults).isEmpty();
    }

    @Test
    void needsOnlyTheFileAndKeepsRunningWithoutTheAutopilot() {
        reserveBytes = 0;
        receive(4, FITS);
        receive(7, TOO_LARGE);
        assertThat(faults).isEmpty();
    }

    @Test
    void reportsTheSpaceThatAReplacementWouldLack() {
        CountedMetrics metrics = new CountedMetrics();
        SnapshotSpace space = space();
        space.register(metrics);
        store(4);
        freeBytes = 9 * MIB;
        space.checkReplacement();
        assertThat(metrics.value("quorate_disk_replacement_missing_bytes")).isZero();

        freeBytes = 7 * MIB; // enough only if the present store were deleted first
        space.checkReplacement();
        assertThat(metrics.value("quorate_disk_replacement_missing_bytes")).isBetween(1.0 * MIB, 1.5 * MIB);
    }

    @Test
    void namesTheDataThatWasSetAside() {
        kept = "member.retained/7 may be deleted";
        SnapshotSpace space = space();
        store(4);
        space.checkReplacement();

        assertThat(space.reject(9 * MIB, 9 * MIB, false)).hasMessageEndingWith("restart this member; " + kept);
        assertThat(space.problems())
                .hasSize(2)
                .allSatisfy(problem -> assertThat(problem.toString()).contains("; " + kept));
    }
}
