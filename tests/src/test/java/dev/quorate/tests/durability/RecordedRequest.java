/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import com.google.protobuf.Message;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Request with the response known to its client.
 *
 * @param request the request
 * @param response the response; null if the connection failed first, so that the outcome is unknown
 * @param revisionMin highest revision in any response received before the request was sent
 */
record RecordedRequest(Message request, @Nullable Message response, long revisionMin) {
    boolean hasResponse() {
        return response != null;
    }

    /** Returns the revision in the header of the response. */
    long revision() {
        return Objects.requireNonNull(Client.header(responseOrThrow())).getRevision();
    }

    /** Returns the response. The request must have one. */
    Message responseOrThrow() {
        return Objects.requireNonNull(response);
    }
}
