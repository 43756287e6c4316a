/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.security.Tls;
import java.time.Duration;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the connections to the members. Immutable.
 *
 * @param tls certificates for {@code https} endpoints and for those without a scheme; null if none are configured
 * @param keepAliveTime idle time after which a member is pinged; zero for never
 * @param keepAliveTimeout time that a member has to respond to a ping
 * @param idlePings whether to ping also while there are no calls
 * @param sendBytesMax maximum size of a request in bytes
 * @param receiveBytesMax maximum size of a response in bytes
 */
@API(status = API.Status.INTERNAL)
public record ConnectionSettings(
        Tls.@Nullable Credentials tls,
        Duration keepAliveTime,
        Duration keepAliveTimeout,
        boolean idlePings,
        int sendBytesMax,
        int receiveBytesMax) {}
