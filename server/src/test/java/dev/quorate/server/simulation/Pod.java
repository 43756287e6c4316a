/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.server.config.InitialCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Place of a simulated instance: its settings, its directory, and its current process. */
final class Pod implements UrlNetwork.Host {
    static final String TOKEN = "token";

    final int number;
    final String name;
    final MemberClock clock;
    final Path backupFolder; // on a volume of its own, which survives a wipe
    final List<Backup> backups = new ArrayList<>();
    String url;
    InitialCluster seeds;
    boolean seed;
    boolean becomesSeed; // was a learner until its last change of the settings, and has not voted since
    InstanceDirectory directory;
    String token = TOKEN;
    long startMillis; // of the next process
    long repairMillis = Long.MAX_VALUE; // end of a wrong token, a wrong directory, or of the whole surplus pod
    long calledMillis; // when the autopilot last sent a call to it
    boolean surplus; // another pod has its name
    boolean plain; // starts without any settings
    boolean force; // starts with force-new-cluster
    boolean restores; // starts with its backups as initial-snapshot

    @Nullable
    InstanceProcess process;

    Pod(int number, String name, String url, InitialCluster seeds, MemberClock clock, Path backupFolder) {
        this.number = number;
        this.name = name;
        this.url = url;
        this.seeds = seeds;
        seed = seeds.members().containsKey(name);
        this.backupFolder = backupFolder;
        this.clock = clock;
        directory = new InstanceDirectory(name);
    }

    @Override
    public int number() {
        return number;
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public @Nullable InstanceProcess process() {
        return process;
    }

    void deleteBackups() {
        backups.forEach(Backup::delete);
        backups.clear();
    }

    /** Returns whether the directory is readable and its own. */
    boolean hasSoundDirectory() {
        return !directory.damaged && directory.owner.equals(name);
    }

    @Override
    public String toString() {
        return name + (surplus ? "'" : "") + " " + Long.toHexString(directory.memberId()) + " of "
                + Long.toHexString(directory.clusterId()) + " " + (process == null ? "down" : process.describe());
    }
}
