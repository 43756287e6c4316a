/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature;

import dev.quorate.api.model.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Audit;
import dev.quorate.member.runtime.Environment;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.datadir.Volume;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.apiguardian.api.API;

/**
 * A part of a member that the settings can turn on. The startup calls each step on all features, in the order of their
 * list, before it goes on to the next step. It stops and closes them in reverse order.
 *
 * <pre>
 * prepare ─ findCluster ─ storage opens ─ attach ─ Raft starts ─ start ─ join
 *         ─ client ports open ─ ready … stop ─ member stops ─ close
 * </pre>
 *
 * <p>The constructor checks the settings, and writes no file. A step that throws fails the startup. One thread calls
 * the steps up to {@link #start}. Another thread may stop and close a feature at any time, also during a step. A
 * feature reports its problems by adding a source to the member's {@link ProblemList}.
 */
@API(status = API.Status.INTERNAL)
public interface MemberFeature extends AutoCloseable {
    /** Called before the storage is opened. */
    default void prepare(FeatureHost host) {}

    /**
     * Called before the storage is opened. It may block for any time, if it waits through {@link FeatureHost#waits}.
     */
    default void findCluster(FeatureHost host, RaftHost raft) {}

    /** Returns the cluster of this member if this feature manages the membership. Called after {@link #findCluster}. */
    default Optional<KnownCluster> cluster() {
        return Optional.empty();
    }

    /** Returns the audit log if this feature writes one. Called after {@link #prepare}, possibly several times. */
    default Optional<Audit> audit() {
        return Optional.empty();
    }

    /** Called when the member has loaded its data, and before its peer transport starts. Registers peer calls. */
    default void attach(RestoredMember member) {}

    /**
     * Called when Raft runs. Starts the background work.
     *
     * @param ready returns whether the member has caught up and serves clients
     */
    void start(RaftLog log, BooleanSupplier ready);

    /**
     * Called in place of {@link #findCluster}, {@link #attach}, {@link #start} and {@link #join} if the log is in a
     * database. Like {@link #start}, it has no default, so that no feature is silently off on one kind of log.
     */
    void startInstance(StartingInstance instance, BooleanSupplier ready);

    /**
     * Returns a future for which the client ports wait.
     *
     * @param published completes when the member has caught up with its cluster
     */
    default CompletableFuture<?> join(CompletableFuture<Void> published) {
        return published;
    }

    /** Called when the member serves clients, unless it is closed by then. */
    default void ready() {}

    /** Called by any thread before a failure stops the member. Returns the failure to report. */
    default Throwable onFailure(Throwable cause) {
        return cause;
    }

    /**
     * Ends what {@link #start} has begun, and may also come before it. Raft and the storage are still open, and must
     * not be used afterwards.
     */
    default void stop() throws Exception {}

    /** Releases what the constructor and {@link #prepare} have opened. The member has stopped by then. */
    @Override
    default void close() {}

    /**
     * The cluster that a feature has found for this member.
     *
     * @param founders the members that the first entries of the log must add; empty unless this member writes those
     * @param members the members that this one has to contact; empty if the feature does not know them
     */
    record KnownCluster(long memberId, long clusterId, List<Member> founders, List<Member> members) {}

    /** The parts of a member whose log is in a database. */
    record StartingInstance(dev.quorate.member.app.Member member, Environment environment, Volume volume) {}
}
