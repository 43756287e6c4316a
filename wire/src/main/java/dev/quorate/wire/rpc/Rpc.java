/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import org.apiguardian.api.API;

/** Description of one RPC. Immutable. */
@API(status = API.Status.INTERNAL)
public sealed interface Rpc permits UnaryRpc, ServerStreamRpc, StreamRpc {
    /** Number of messages in each direction, in gRPC's terms. */
    enum Kind {
        /** One request, one response. */
        UNARY,
        /** One request, a stream of responses. */
        SERVER_STREAMING,
        /** Streams in both directions. */
        BIDI_STREAMING
    }

    /**
     * Returns the full gRPC name.
     *
     * @return service and method, such as {@code etcdserverpb.KV/Put}
     */
    String name();

    /**
     * Returns the kind of the RPC.
     *
     * @return the kind
     */
    Kind kind();

    /**
     * Returns whether a learner serves the RPC. If not, a learner refuses it with {@code NOT_SUPPORTED_FOR_LEARNER}.
     *
     * @return true if a learner serves at least some of the requests
     */
    boolean servedByLearners();
}
