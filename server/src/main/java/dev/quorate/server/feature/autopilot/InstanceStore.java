/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.server.datadir.RecoverRequests;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.io.TimelineFile;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.function.BiFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of an instance. Each change is durable, and atomic unless its method says otherwise. Failures are
 * unchecked.
 */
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

    /** Writes a snapshot with its hash to a place that is never set aside, and returns its path. */
    Path saveSnapshot(String name, SnapshotImage image);

    RecoverRequests requests();

    /** Reads the timeline of the log. Called only before the member starts. */
    TimelineFile timeline();

    /** Replaces the record and the Raft log together. The new log has the ids of the record. */
    void replaceLog(Bytes record, SurvivorLog old, StoredLog next);

    /**
     * Reads the whole log and all rows, and changes nothing. Throws if the data is damaged or incomplete. The normal
     * traces of a crash, such as a torn end of the log, do not count as damage.
     *
     * @param place a key of {@link #readAside}; null for the present data, before the member starts
     */
    void verify(@Nullable String place);

    /**
     * Returns the last entry of the log at a place as in {@link #verify}; null without a log. Throws if it is damaged.
     */
    @Nullable
    Position readEnd(@Nullable String place);

    /** Returns the encoded {@code ComparisonRecord} of the data at a place as in {@link #verify}. */
    Bytes readVerdicts(@Nullable String place);

    /** Throws an {@link AutopilotException} with a remedy if there is data, and it cannot be set aside. */
    void checkMovable();

    /**
     * Moves data and record to a new place that is named after an id. Calls {@link #checkMovable} first.
     *
     * @param retain whether to choose a place as {@link #retain} does
     */
    void setAside(long id, boolean retain);

    /**
     * Moves a copy to the directory that no earlier release deletes, unless it is there already. Returns its place
     * afterwards.
     */
    String retain(String place);

    /**
     * Makes a copy the present data, in three atomic steps: the copy gets a new record, the present data is retained
     * under the id of that record, and the copy takes its place. A pending request of {@code quoratectl recover} is
     * carried over, unless the process ends between these steps.
     */
    void bringBack(String place, Bytes record);

    /** Returns the records that were set aside, by their place. */
    SortedMap<String, Bytes> readAside();

    /** Deletes the data at one of these places. An interrupted deletion leaves the record, so that it is repeated. */
    void deleteAside(String place);
}
