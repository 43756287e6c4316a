/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.startup;

import dev.quorate.api.storage.EngineContext;
import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.OpenParts;
import dev.quorate.member.runtime.StartSteps;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.Random;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.FeatureHost;
import dev.quorate.server.feature.MemberFeature;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** What the startup offers to a {@link LogStartup}. */
@API(status = API.Status.INTERNAL)
public interface StartupHost extends FeatureHost {
    /** Returns the owner of the parts that are closed before the threads. */
    OpenParts parts();

    /** Returns the owner of the storage, which is closed after the threads that read it. */
    OpenParts storage();

    StartSteps steps();

    /** Returns the features, which are prepared already. */
    List<MemberFeature> features();

    @Nullable
    PeerTls peerTls();

    /**
     * Returns what a storage engine needs of the process.
     *
     * @param syncs whether the engine's commits must survive a crash of the machine
     */
    EngineContext engineContext(boolean syncs);

    /** Opens the audit log, so it is called after the data directory was created. */
    Environment environment();

    Random random();

    boolean isReady();

    boolean hasFailed();

    /** Called when the member has loaded its data. */
    void restored(Member member);

    /** Starts the thread of the watches. Called before the log is added to {@link #parts}. */
    void dispatchWatches(Member member);

    /** Called when the member has joined its log. */
    void started(Member member, Volume volume);
}
