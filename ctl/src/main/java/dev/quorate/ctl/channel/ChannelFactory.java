/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import dev.quorate.api.platform.Clock;
import dev.quorate.client.channel.Channel;
import java.io.IOException;
import org.apiguardian.api.API;

/**
 * Opens the channels of the command line.
 *
 * @param clock source of the time
 * @param keepAliveNanos silence after which the client pings a server that has calls; raised to 10 s
 * @param keepAliveTimeoutNanos time limit of that ping; raised to 1 s
 * @param sendMax largest request in bytes
 * @param receiveMax largest response in bytes
 */
@API(status = API.Status.INTERNAL)
public record ChannelFactory(
        Clock clock, Certificates tls, long keepAliveNanos, long keepAliveTimeoutNanos, int sendMax, int receiveMax) {
    /** Applies the minimums. Servers close connections that ping more often. */
    public ChannelFactory {
        keepAliveNanos = Math.max(keepAliveNanos, 10_000_000_000L);
        keepAliveTimeoutNanos = Math.max(keepAliveTimeoutNanos, 1_000_000_000L);
    }

    public ChannelFactory withTls(Certificates other) {
        return new ChannelFactory(clock, other, keepAliveNanos, keepAliveTimeoutNanos, sendMax, receiveMax);
    }

    /** Returns a copy with another limit for responses, in bytes. */
    public ChannelFactory withReceiveMax(int bytes) {
        return new ChannelFactory(clock, tls, keepAliveNanos, keepAliveTimeoutNanos, sendMax, bytes);
    }

    /**
     * Returns a channel that has not connected yet.
     *
     * @param endpoint such as {@code 127.0.0.1:2379}, {@code https://host:2379} or {@code unix://path}
     * @throws IOException if the endpoint is malformed, or a file that it needs is missing or malformed
     */
    public Channel open(String endpoint) throws IOException {
        Endpoint parsed = Endpoint.parse(endpoint);
        boolean secured = parsed.security() == Endpoint.Security.REQUIRED
                || (parsed.security() == Endpoint.Security.IF_CONFIGURED && tls.isConfigured());
        return new Http2Channel(this, parsed, secured ? ClientTls.load(tls) : null, Http2Channel.CALLS_PER_CONNECTION);
    }
}
