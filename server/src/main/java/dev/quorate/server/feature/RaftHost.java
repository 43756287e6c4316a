/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.raft.SurvivorLog;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** What the startup of a Raft member offers to a feature that finds its cluster. */
@API(status = API.Status.INTERNAL)
public interface RaftHost {
    /** Calls the instance at a peer URL. Fails with a {@code PeerCallException}, at the latest after the timeout. */
    CompletionStage<Bytes> ask(String url, String call, Bytes request, long timeoutNanos);

    /** Returns the members that the member at a peer URL knows; none if it does not answer. Blocks. */
    List<Member> membersAt(String url);

    /** Returns a peer transport with the cluster ID 0 that is not started yet. The caller closes it. */
    Peers openPeerPort(long memberId);

    /** Throws if no member may start on the data directory. A feature calls this before it reads or writes there. */
    void checkDirectory();

    /** Opens the store as a startup does, makes it durable, and runs some work on it and its log, if it has one. */
    <T> T withStore(BiFunction<StorageEngine, @Nullable SurvivorLog, T> work);
}
