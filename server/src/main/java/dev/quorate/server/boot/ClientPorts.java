/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.startup.ReservedPorts;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** Client listeners of a member, one per transport on the class path. Thread-safe. */
final class ClientPorts implements AutoCloseable {
    private final List<ApiTransport.Running> transports = new CopyOnWriteArrayList<>();
    private final ReservedPorts reserved;
    private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
    private List<ApiTransport> found = List.of();
    private volatile boolean opening;
    private boolean closing;

    ClientPorts(ReservedPorts reserved) {
        this.reserved = reserved;
    }

    /**
     * Finds the transports and reserves their ports until {@link #listen}.
     *
     * @throws BootException if there is no transport, or an address cannot be used
     */
    synchronized void reserve(MemberConfig config, Adapters adapters) {
        if (config.get(Flags.LISTEN_CLIENT_URLS).isEmpty()) {
            return;
        }
        found = adapters.passed(ApiTransport.class)
                .map(List::of)
                .orElseGet(() -> adapters.all(ApiTransport.class).toList());
        if (found.isEmpty()) {
            throw new BootException("no transport is on the class path to listen on "
                    + config.get(Flags.LISTEN_CLIENT_URLS) + ": add quorate-transport-grpc");
        }
        if (found.stream().anyMatch(ApiTransport::listensOnSockets)) {
            reserved.reserve(config.get(Flags.LISTEN_CLIENT_URLS));
            reserved.reserve(config.get(Flags.LISTEN_CLIENT_HTTP_URLS));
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
}
