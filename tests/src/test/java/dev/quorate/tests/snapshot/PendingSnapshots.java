/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.raft.spi.Snapshot;
import java.io.IOException;
import java.nio.file.Path;

/** Creates the files of a snapshot that a member has received, but not installed. */
public final class PendingSnapshots {
    private PendingSnapshots() {}

    /**
     * Sends the content of one store to the member of another.
     *
     * @param snap the directory that gets the files
     * @param asRows whether to send rows, as between members of Quorate, or a file in the format of etcd
     */
    public static Snapshot send(StorageEngine from, StorageEngine to, Path snap, boolean asRows) throws IOException {
        try (TestMember source = new TestMember(from, ReceivedSnapshots.in(snap, TestMember.FORMAT), 1);
                TestMember target = new TestMember(to, ReceivedSnapshots.in(snap, TestMember.FORMAT), 2)) {
            return asRows ? source.sendRowsTo(target) : source.sendSnapshotTo(target);
        }
    }
}
