/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import org.jspecify.annotations.Nullable;

/** Place of a simulated instance: its settings, its directory, and its current process. */
final class Pod {
    static final String TOKEN = "token";

    final int number;
    final String name;
    final String url;
    final boolean seed;
    final MemberClock clock;
    InstanceDirectory directory;
    String token = TOKEN;
    long startMillis; // of the next process
    long repairMillis = Long.MAX_VALUE; // end of a wrong token, a wrong directory, or of the whole surplus pod
    boolean surplus; // another pod has its name
    boolean force; // starts with force-new-cluster
    boolean hasBackup; // on a volume of its own, which survives a wipe

    @Nullable
    InstanceProcess process;

    Pod(int number, String name, String url, boolean seed, MemberClock clock) {
        this.number = number;
        this.name = name;
        this.url = url;
        this.seed = seed;
        this.clock = clock;
        directory = new InstanceDirectory(identity());
    }

    String identity() {
        return name + "=" + url;
    }

    /** Returns whether the directory is readable and its own. */
    boolean hasSoundDirectory() {
        return !directory.damaged && directory.owner.equals(identity());
    }

    @Override
    public String toString() {
        return name + (surplus ? "'" : "") + " " + Long.toHexString(directory.memberId()) + " of "
                + Long.toHexString(directory.clusterId()) + " " + (process == null ? "down" : process.describe());
    }
}
