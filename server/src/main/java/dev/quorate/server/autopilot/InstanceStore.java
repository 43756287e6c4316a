/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.server.backup.HistoryFile;
import dev.quorate.server.datadir.RecoverRequests;
import dev.quorate.server.node.SurvivorLog;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.function.BiFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The data directory of an instance. Each change is atomic and durable; failures are unchecked. */
@API(status = API.Status.INTERNAL)
public interface InstanceStore {
    /** Returns the record that lies with the data; null if there is none. */
    @Nullable
    Bytes read();

    void write(Bytes record);

    /** Returns whether there is a log or a store. */
    boolean holdsData();

    /** Reads the Raft log and the members in the store, before the member starts; null if there is no log. */
    @Nullable
    SurvivorLog readLog();

    /** Opens the store as {@link #readLog} does, creating it if necessary, and runs some work on it and its log. */
    <T> T withStore(BiFunction<StorageEngine, @Nullable SurvivorLog, T> work);

    /** Writes a snapshot with its hash to a place that is never set aside, and returns that. */
    Path saveSnapshot(String name, SnapshotImage image);

    RecoverRequests requests();

    /** Reads the history under which the log is backed up. Called only before the member starts. */
    HistoryFile backupHistory();

    /** Replaces the record and the Raft log together. The new log has the ids of the record. */
    void replaceLog(Bytes record, SurvivorLog old, StoredLog next);

    /** Moves data and record to a place that is named after an id. */
    void setAside(long id);

    /** Returns the records that were set aside, by their place. */
    SortedMap<String, Bytes> readAside();

    /** Deletes the data at one of these places. */
    void deleteAside(String place);
}
