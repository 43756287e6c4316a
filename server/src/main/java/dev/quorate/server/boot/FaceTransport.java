/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.face.Face;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.ListenerSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs a transport that implements the deprecated port {@link Face}. */
@SuppressWarnings("deprecation") // adapts the deprecated port
final class FaceTransport implements ApiTransport {
    private final Face face;
    private final Duration watchProgressInterval;

    private FaceTransport(Face face, Duration watchProgressInterval) {
        this.face = face;
        this.watchProgressInterval = watchProgressInterval;
    }

    /** Returns such transports on the class path. */
    static Stream<ApiTransport> load(Duration watchProgressInterval) {
        return Adapters.INSTALLED.all(Face.class).map(found -> new FaceTransport(found, watchProgressInterval));
    }

    @Override
    public String name() {
        return face.name();
    }

    @Override
    public Running prepare(
            Services services, ListenerSettings settings, Metrics metrics, FaultHandler faults, StallDetector stalls) {
        var ports = new dev.quorate.api.face.ListenerSettings(
                settings.clientUrls(),
                settings.tls(),
                settings.requestBytesMax(),
                settings.concurrentStreamsMax(),
                settings.keepAliveMinNanos(),
                settings.keepAliveIntervalNanos(),
                settings.keepAliveTimeoutNanos(),
                watchProgressInterval.toNanos());
        return new Running() {
            private Optional<Face.Running> started = Optional.empty(); // guarded by ClientPorts

            @Override
            public void listen() throws IOException {
                started = Optional.of(face.start(services, ports, metrics));
            }

            @Override
            public List<String> clientUrls() {
                return started.map(Face.Running::clientUrls).orElse(List.of());
            }

            @Override
            public void drain() {
                started.ifPresent(Face.Running::drain);
            }

            @Override
            public void close() {
                started.ifPresent(Face.Running::close);
            }
        };
    }
}
