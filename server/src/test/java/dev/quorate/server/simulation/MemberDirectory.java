/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.simulation.Chance;
import dev.quorate.raft.simulation.Rules;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.server.raft.start.SimulatedStartup;
import dev.quorate.server.simulation.StartupRules.Timeline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Data directory of a {@link ScriptedMember}. It survives crashes; a wipe or a restore replaces it with a new one. */
final class MemberDirectory {
    final SimulatedStorage store;
    final Path snapshots;
    final Map<String, String> marks = new TreeMap<>();

    @Nullable
    SimulatedDisk log; // null until a startup or a restore creates it

    long clusterId;

    // Only the rules and the operator read the following fields.
    boolean isCopy;
    long servedRevision;
    String servedSettings = "";

    ScriptedCluster.@Nullable Snapshot source; // of its restore

    @Nullable
    Timeline timeline; // null until the rules have needed it

    MemberDirectory(SimulatedStorage store, Path snapshots) {
        this.store = store;
        this.snapshots = snapshots;
    }

    long memberId() {
        return log == null ? 0 : log.memberId();
    }

    /** Returns whether it has been restored or in an election, and so may hold writes. */
    boolean isUsed() {
        return log != null && (log.state().term() > 1 || log.mark().index() > 0);
    }

    SimulatedStartup.@Nullable Log readLog() {
        return log == null
                ? null
                : new SimulatedStartup.Log(
                        log.memberId(), clusterId, new StoredLog(log.state(), log.mark(), log.entries()));
    }

    void writeLog(SimulatedStartup.Log written, Rules rules) {
        SimulatedDisk disk =
                new SimulatedDisk(written.memberId(), written.content().snapshot());
        written.content().entries().forEach(entry -> disk.put(entry, rules));
        disk.put(written.content().state(), rules);
        log = disk;
        clusterId = written.clusterId();
    }

    /** Keeps a random part of the writes that are not durable. */
    void crash(Chance chance) {
        if (log != null) {
            log.breakOff(chance);
        }
        store.crash(chance);
    }

    /** Returns a copy of the durable content, whose received snapshots are in an empty folder. */
    MemberDirectory copy(Path folder, Rules rules) {
        try (Stream<Path> files = Files.walk(snapshots)) {
            for (Path file : files.skip(1).toList()) {
                Files.copy(file, folder.resolve(snapshots.relativize(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        MemberDirectory copy = new MemberDirectory(store.copy(), folder);
        SimulatedStartup.Log content = readLog();
        if (content != null) {
            copy.writeLog(content, rules);
        }
        copy.marks.putAll(marks);
        copy.isCopy = content != null;
        return copy;
    }
}
