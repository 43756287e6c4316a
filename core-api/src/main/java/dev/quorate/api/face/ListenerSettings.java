/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.face;

import dev.quorate.api.security.Tls;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the client ports for a {@link Face}.
 *
 * @deprecated use {@link dev.quorate.api.transport.ListenerSettings}
 */
// More than seven components: released in this form
@Deprecated
@API(status = API.Status.DEPRECATED)
public record ListenerSettings(
        List<String> clientUrls,
        @Nullable Tls tls,
        int requestBytesMax,
        long concurrentStreamsMax,
        long keepAliveMinNanos,
        long keepAliveIntervalNanos,
        long keepAliveTimeoutNanos,
        long watchProgressIntervalNanos) {
    /** Copies the list. */
    public ListenerSettings {
        clientUrls = List.copyOf(clientUrls);
    }

    /** Creates settings without TLS. */
    public ListenerSettings(
            List<String> clientUrls,
            int requestBytesMax,
            long concurrentStreamsMax,
            long keepAliveMinNanos,
            long keepAliveIntervalNanos,
            long keepAliveTimeoutNanos,
            long watchProgressIntervalNanos) {
        this(
                clientUrls,
                null,
                requestBytesMax,
                concurrentStreamsMax,
                keepAliveMinNanos,
                keepAliveIntervalNanos,
                keepAliveTimeoutNanos,
                watchProgressIntervalNanos);
    }
}
