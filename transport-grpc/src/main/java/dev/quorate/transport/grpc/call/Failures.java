/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;

/** Converts failures to gRPC statuses, with the codes and texts of etcd and grpc-go. */
final class Failures {
    private static final Logger LOG = Logs.of(Failures.class);

    /** Text of protobuf-go for all malformed messages. */
    private static final String MALFORMED = "proto: cannot parse invalid wire-format data";

    /** Status of a unary call without request. */
    static final Status NO_UNARY_REQUEST = Status.UNKNOWN.withDescription("EOF");

    /** Status of a server-streaming call without request. */
    static final Status NO_REQUEST = Status.INTERNAL.withDescription(
            "cardinality violation: received no request message from non-client-streaming RPC");

    /** Status of a server-streaming call with more than one request. */
    static final Status SEVERAL_REQUESTS = Status.INTERNAL.withDescription(
            "cardinality violation: received multiple request messages for non-client-streaming RPC");

    private Failures() {}

    /**
     * Returns the status for a failure. Rethrows an {@link Error}, which must stop the member and not only fail the
     * call.
     */
    static Status statusOf(Throwable failure) {
        Throwable cause = EtcdException.causeOf(failure);
        if (cause instanceof Error error) {
            throw error;
        }
        if (cause instanceof EtcdException known) {
            return Status.fromCodeValue(known.code().ordinal())
                    .withDescription(known.isOutvoted() ? EtcdException.OUTVOTED_IN_GRPC : known.getMessage());
        } else if (cause instanceof MalformedProtoException) {
            return Status.INTERNAL.withDescription("grpc: error unmarshalling request: " + MALFORMED);
        } else if (cause instanceof StatusRuntimeException known) {
            return known.getStatus();
        } else if (cause instanceof StatusException known) {
            return known.getStatus();
        } else if (cause instanceof CancellationException) {
            return Status.CANCELLED.withDescription("context canceled");
        } else if (cause instanceof UnsupportedOperationException) {
            return Status.UNIMPLEMENTED.withDescription(cause.getMessage());
        } else if (cause instanceof RejectedExecutionException) {
            return Status.UNAVAILABLE.withDescription("etcdserver: server stopped");
        }
        LOG.warn("call failed with an unexpected exception", cause);
        return Status.UNKNOWN.withDescription(FailureText.of(cause));
    }

    /**
     * Returns the status for a failure of a streaming call. In these calls grpc-go reports malformed messages with
     * another text.
     */
    static Status statusOfStream(Throwable failure) {
        return failure instanceof MalformedProtoException
                ? Status.INTERNAL.withDescription("grpc: failed to unmarshal the received message: " + MALFORMED)
                : statusOf(failure);
    }
}
