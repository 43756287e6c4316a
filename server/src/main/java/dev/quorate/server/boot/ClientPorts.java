/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.face.Face;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.server.config.ClientConfig;
import dev.quorate.server.startup.ReservedPorts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** Client listeners of a member, one per transport on the class path. Thread-safe. */
final class ClientPorts implements AutoCloseable {
    private final List<ApiTransport.Running> transports = new CopyOnWriteArrayList<>();
    private final Duration watchProgressInterval;
    private final ReservedPorts reserved;
    private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
    private List<ApiTransport> found = List.of();
    private volatile boolean opening;
    private boolean closing;

    ClientPorts(Duration watchProgressInterval, ReservedPorts reserved) {
        this.watchProgressInterval = watchProgressInterval;
        this.reserved = reserved;
    }

    /**
     * Finds the transports and reserves their ports until {@link #listen}.
     *
     * @throws BootException if there is no transport, or an address cannot be used
     */
    synchronized void reserve(ClientConfig config, Adapters adapters) {
        if (config.listenUrls().isEmpty()) {
            return;
        }
        found = adapters.passed(ApiTransport.class)
                .map(List::of)
                .orElseGet(
                        () -> Stream.concat(adapters.all(ApiTransport.class), FaceTransport.load(watchProgressInterval))
                                .toList());
        if (found.isEmpty()) {
            throw new BootException("no transport is on the class path to listen on " + config.listenUrls()
                    + ": add quorate-transport-grpc");
        }
        if (found.stream().anyMatch(ApiTransport::listensOnSockets)) {
            reserved.reserve(config.listenUrls());
            reserved.reserve(config.httpSettings().urls());
        }
    }

    /**
     * Initializes the transports without opening a port. This is slow.
     *
     * @param services services to expose
     * @param settings listener settings; without a URL, this method does nothing
     * @param metrics receives the measurements
     * @param faults ends the member if a transport fails
     * @param stalls watches the threads of the transports
     * @throws BootException if the settings cannot be used or the member is already closed
     */
    synchronized void prepare(
            Services services, ListenerSettings settings, Metrics metrics, FaultHandler faults, StallDetector stalls) {
        if (settings.clientUrls().isEmpty()) {
            return;
        }
        checkOpen();
        for (ApiTransport transport : found) {
            try {
                transports.add(transport.prepare(services, settings, metrics, faults, stalls));
            } catch (IOException e) {
                throw failed(e);
            }
        }
    }

    /**
     * Opens the ports.
     *
     * @throws BootException if a port cannot be opened or the member is already closed
     */
    synchronized void listen() {
        checkOpen();
        opening = true;
        reserved.close();
        try {
            for (ApiTransport.Running transport : transports) {
                transport.listen();
            }
            opened.complete(true);
        } catch (IOException e) {
            throw failed(e);
        } finally {
            opened.complete(false); // no effect after a success
        }
    }

    /**
     * Returns whether the ports accept connections. While they are being opened, the answer waits for the outcome,
     * since a client may already be connected to the first one.
     */
    CompletableFuture<Boolean> areOpen() {
        return opening ? opened : CompletableFuture.completedFuture(false);
    }

    /** Throws a {@link BootException} if the member is closed. */
    synchronized void checkOpen() {
        if (closing) {
            throw new BootException("the member was closed during start-up");
        }
    }

    List<Problem> problems() {
        return transports.stream()
                .flatMap(transport -> transport.problems().stream())
                .toList();
    }

    private static BootException failed(IOException cause) {
        return new BootException(FailureText.of(cause), cause);
    }

    /** Returns the client URLs with the actual port numbers. */
    synchronized List<String> urls() {
        return transports.stream()
                .flatMap(transport -> transport.clientUrls().stream())
                .toList();
    }

    /** Stops accepting calls and waits briefly for calls in flight. */
    synchronized void drain() {
        closing = true;
        transports.forEach(ApiTransport.Running::drain);
    }

    /** Closes all connections. The member has failed pending calls before, so that clients receive the reason. */
    @Override
    public synchronized void close() {
        closing = true;
        transports.forEach(ApiTransport.Running::close);
    }

    /** Runs a transport that implements the deprecated port {@link Face}. */
    @SuppressWarnings("deprecation") // adapts the deprecated port
    private static final class FaceTransport implements ApiTransport {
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
                Services services,
                ListenerSettings settings,
                Metrics metrics,
                FaultHandler faults,
                StallDetector stalls) {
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
}
