/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.client.channel.Channel;
import dev.quorate.client.grpc.GrpcChannel;
import dev.quorate.client.grpc.GrpcSettings;
import dev.quorate.ctl.channel.Certificates;
import dev.quorate.ctl.channel.ChannelFactory;
import dev.quorate.ctl.io.SystemTimer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;

/** The implementations of {@link Channel}, with equal settings. */
enum ChannelKind {
    GRPC_JAVA,
    COMMAND_LINE;

    static final int MESSAGE_BYTES_MAX = 2 << 20;

    Channel open(String endpoint) {
        return open(endpoint, Results.PATIENCE);
    }

    /** Opens a channel that pings after 10 seconds, which is the minimum of both. */
    Channel open(String endpoint, Duration pingTimeout) {
        Duration silence = Duration.ofSeconds(10);
        if (this == GRPC_JAVA) {
            return new GrpcChannel(
                    endpoint,
                    new GrpcSettings(
                            List.of(),
                            List.of(),
                            Results.PATIENCE,
                            new GrpcSettings.Pings(silence, pingTimeout, false),
                            MESSAGE_BYTES_MAX,
                            MESSAGE_BYTES_MAX));
        }
        try {
            return new ChannelFactory(
                            new SystemTimer(),
                            Certificates.NONE,
                            0,
                            silence.toNanos(),
                            pingTimeout.toNanos(),
                            MESSAGE_BYTES_MAX,
                            MESSAGE_BYTES_MAX)
                    .open(endpoint);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a client that starts with the first endpoint. */
    RemoteServices client(List<String> endpoints, RemoteSettings settings) {
        RemoteServices client =
                RemoteServices.create(endpoints.subList(0, 1), this::open, settings.withTimeLimit(Results.PATIENCE));
        client.setEndpoints(endpoints);
        return client;
    }
}
