/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.migrate.member.DamagedDataException;
import dev.quorate.migrate.member.MemberLog;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.V2Data;
import dev.quorate.server.offline.MemberImport;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Data directory to migrate. It is one of etcd 3.5 or earlier, or one that a later server has taken over. Such a server
 * writes snapshots with an empty v2 store, so the v2 data is then in older files, until the server deletes them.
 */
record V2Directory(Path data, Path log) {
    /** Returns whether a migration was interrupted after its commit. The next start completes it. */
    boolean isBeingReplaced() {
        return !Files.exists(data.resolve("member"))
                && Files.exists(DataDir.keptMember(data))
                && Files.exists(DataDir.newMember(data).resolve("member"));
    }

    void requireStopped() {
        if (isBeingReplaced()) {
            throw new IllegalArgumentException(DataDir.keptMember(data) + " exists: the member was migrated before");
        }
        if (!Files.isDirectory(data.resolve("member"))) {
            throw new IllegalArgumentException("data-dir " + data + " contains no member"
                    + (Files.exists(DataDir.keptMember(data))
                            ? "; to finish going back, rename member.v2 to member"
                            : ""));
        }
        if (!Files.isDirectory(log)) {
            throw new IllegalArgumentException("wal-dir " + log + " does not exist");
        }
        MemberImport.requireStopped(log);
    }

    /** Returns the highest index of a snapshot that the v2 store can be read from; 0 if there is no v2 store. */
    long lastSnapshotIndex() {
        requireStopped();
        Path innerLog = data.resolve("member").resolve("wal");
        boolean migrated = Files.exists(DataDir.keptMember(data)) && !new WalSurvey(innerLog).isEmpty();
        Path current = migrated ? innerLog : log; // a migration leaves a separate log behind
        try {
            WalSurvey files = new WalSurvey(current);
            if (files.isEmpty()) {
                throw new IllegalArgumentException("there is no Raft log in " + current + ": give its --wal-dir");
            }
            return !files.endsWithOwnRecord() && MemberImport.hasV2Store(data)
                    ? Long.MAX_VALUE
                    : V2Data.lastIndex(data, current);
        } catch (WalDamagedException e) {
            throw new DamagedDataException(current + ": " + e.getMessage(), e);
        }
    }

    MemberLog read() {
        long snapshotIndexMax = lastSnapshotIndex();
        if (snapshotIndexMax == 0) {
            throw new IllegalArgumentException(
                    "data-dir " + data + " has no v2 store: it was written by Quorate, or by etcd 3.6 or later");
        }
        if (!DataDir.storedEngine(data).orElse("bbolt").equals("bbolt")) {
            throw new IllegalArgumentException("data-dir " + data + " holds v2 keys of etcd beside a converted store:"
                    + " run \"quoratectl storage convert --data-dir=" + data + " --to=bbolt\" first");
        }
        MemberLog member;
        try {
            member = MemberLog.read(data.resolve("member").resolve("snap"), log, snapshotIndexMax);
        } catch (DamagedDataException e) {
            if (snapshotIndexMax == Long.MAX_VALUE) {
                throw e;
            }
            throw new DamagedDataException(
                    "data-dir " + data + " holds v2 keys of etcd in old files, but the log since then is incomplete:"
                            + " migrate a backup of the directory (" + e.getMessage() + ")",
                    e);
        }
        if (member.end().index() == 0) {
            throw new IllegalArgumentException("the log in " + log + " is empty: the member has never received data."
                    + " Delete its data directory, and start it after the migration of the cluster");
        }
        return member;
    }
}
