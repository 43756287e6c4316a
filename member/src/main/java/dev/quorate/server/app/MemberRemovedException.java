/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.app;

import java.io.Serial;
import org.apiguardian.api.API;

/**
 * Thrown when this member was removed from its cluster. The member shuts down and its data directory cannot be used
 * again. This is not a failure, so the process exits as after a regular shutdown. With the autopilot, the next start on
 * the directory joins the cluster again, and the exit code is 1.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/server.go}, {@code stopWithDelay}.
 */
@API(status = API.Status.STABLE)
public final class MemberRemovedException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1;

    /** Creates the exception with etcd's message. */
    public MemberRemovedException() {
        super("the member has been permanently removed from the cluster");
    }
}
