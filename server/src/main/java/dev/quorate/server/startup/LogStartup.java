/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.startup;

import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.LogKind;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** The part of a member's startup that depends on its kind of log. The constructor only checks settings. */
@API(status = API.Status.INTERNAL)
public interface LogStartup {
    LogKind kind();

    /** Returns the line for the server log when the member has joined. */
    String joinedMessage();

    /** Reserves the ports of the log, before any file is written. */
    default void reservePorts() {}

    /** Returns whether {@link #start} may wait for other machines for any time. */
    boolean mayWait();

    /** Opens the storage, restores the member, and starts its log and its features. */
    Started start(StartupHost host) throws IOException;

    /** A member whose log runs. */
    interface Started {
        Member member();

        /** Publishes the member. The future completes when it may serve clients. */
        CompletableFuture<?> join();
    }
}
