/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.text.FailureText;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import dev.quorate.recipe.Scheduler;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Calls to one endpoint through grpc-java. They share one connection; long-lived ones beyond its limit of streams get
 * further connections. Listeners run on the threads of the transport. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class GrpcChannel implements Channel {
    private static final int METADATA_BYTES_MAX = 1 << 20;
    private static final Scheduler SHARED_TIMER = Scheduler.create();

    /** Source of builders with a transport and its TLS. */
    public interface Transport {
        /** Returns a new builder for a target in gRPC's syntax. The channel sets keep-alive, limits and executor. */
        ManagedChannelBuilder<?> builder(String target, boolean tls);
    }

    private final String target;
    private final boolean tls;
    private final GrpcSettings settings;
    private final Transport transport;
    private final Scheduler scheduler;
    private final StreamLimit limit;
    private final @Nullable Channel renewals;
    private final List<Connection> further = new ArrayList<>(); // guarded by this
    private final List<Connection> connections = new ArrayList<>(); // with those that drain; guarded by this
    private volatile @Nullable Connection current; // changed under the lock
    private boolean closed; // guarded by this
    private int disconnects; // guarded by this; after each, another address of the host is tried first

    /**
     * Creates a channel on Netty, with the TLS of the JDK. It connects on first use.
     *
     * @param endpoint {@code host:port}, also after {@code http://} or {@code https://}, or {@code unix://path}
     * @throws IllegalArgumentException if the endpoint is malformed
     */
    public GrpcChannel(String endpoint, GrpcSettings settings) {
        this(endpoint, () -> settings);
    }

    /** Like {@link #GrpcChannel(String, GrpcSettings)}, but asks for the keys and the trust before each connection. */
    public GrpcChannel(String endpoint, Supplier<GrpcSettings> settings) {
        this(endpoint, settings.get(), (target, tls) -> defaultBuilder(target, tls, settings.get()));
    }

    /** Creates a channel on a transport of the caller. */
    public GrpcChannel(String endpoint, GrpcSettings settings, Transport transport) {
        this(endpoint, settings, transport, SHARED_TIMER, null);
    }

    GrpcChannel(
            String endpoint,
            GrpcSettings settings,
            Transport transport,
            Scheduler scheduler,
            @Nullable Channel renewals) {
        this.renewals = renewals;
        this.scheduler = scheduler;
        this.limit = new StreamLimit(scheduler);
        this.target = targetOf(endpoint);
        this.tls = endpoint.matches("(https|unixs):.*")
                || !(endpoint.startsWith("http://")
                        || (settings.keys().isEmpty() && settings.trust().isEmpty()));
        this.settings = settings;
        this.transport = transport;
    }

    private static String targetOf(String endpoint) {
        if (endpoint.matches("unixs?:.+")) {
            return "unix://"
                    + Path.of(endpoint.replaceFirst("^unixs?:(//)?", ""))
                            .toUri()
                            .getRawPath();
        }
        String address = endpoint.replaceFirst("^https?://([^/]*).*", "$1").replaceFirst("^:", "localhost:");
        String port = address.replaceFirst("^(\\[[\\w:.%]+]|[\\w.-]+):([0-9]{1,5})$", "$2");
        if (port.equals(address) || Integer.parseInt(port) == 0 || Integer.parseInt(port) > 0xFFFF) {
            throw new IllegalArgumentException("endpoint " + endpoint + " is not of the form [http[s]://]host:port");
        }
        if (!address.startsWith("[")) {
            try {
                var _ = new URI("//" + address).parseServerAuthority(); // as the resolver of grpc-java does
            } catch (URISyntaxException e) {
                throw new IllegalArgumentException("the host of endpoint " + endpoint + " is no valid DNS name, which"
                        + " may not have an underscore, for example; use an alias or the IP address");
            }
        }
        return "dns:///" + address.replace("%", "%25").replace("[", "%5B").replace("]", "%5D");
    }

    private static ManagedChannelBuilder<?> defaultBuilder(String target, boolean tls, GrpcSettings settings) {
        return Grpc.newChannelBuilder(target, tls ? JdkTls.credentials(settings) : InsecureChannelCredentials.create());
    }

    @Override
    public boolean isConnected() {
        Connection known = current;
        return known != null && known.isReady();
    }

    @Override
    public CompletableFuture<Void> connect() {
        try {
            return connection().established();
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public Call start(Method<?, ?> method, CallOptions options, Bytes request, Listener listener) {
        GrpcCall call = new GrpcCall(method, options, settings.sendBytesMax(), listener);
        Connection connection;
        try {
            connection = connection();
            if (call.isLongLived() && !limit.hasRoom(connection)) {
                connection = furtherConnection();
            }
        } catch (EtcdException e) {
            call.refuse(e);
            return call;
        }
        call.start(connection, request);
        limit.observe(connection, call);
        return call;
    }

    private Connection connection() {
        Connection known = current;
        if (known != null && known.isUsable()) {
            return known;
        }
        Connection fresh;
        synchronized (this) {
            known = current;
            if (known != null && known.isUsable()) {
                return known;
            }
            fresh = add("");
            current = fresh;
        }
        fresh.open(settings.connectTimeout(), scheduler);
        return fresh;
    }

    private Connection furtherConnection() {
        Connection fresh;
        synchronized (this) {
            further.removeIf(each -> !each.isUsable());
            for (Connection each : further) {
                if (limit.hasRoom(each)) {
                    return each;
                }
            }
            fresh = add(limit.describe() + ", and a further connection has failed: ");
            further.add(fresh);
        }
        fresh.open(settings.connectTimeout(), scheduler);
        return fresh;
    }

    private synchronized Connection add(String purpose) {
        if (closed) {
            throw closing();
        }
        Connection fresh = new Connection(build(), tls, purpose);
        connections.removeIf(Connection::isTerminated);
        connections.add(fresh);
        return fresh;
    }

    private ManagedChannel build() {
        try {
            ManagedChannelBuilder<?> builder = transport
                    .builder(target, tls)
                    .defaultServiceConfig(AddressRace.startingAt(disconnects))
                    .directExecutor()
                    .disableRetry()
                    .maxInboundMetadataSize(METADATA_BYTES_MAX)
                    .maxInboundMessageSize(settings.receiveBytesMax());
            GrpcSettings.Pings pings = settings.pings();
            if (!pings.after().isZero()) {
                builder.keepAliveTime(pings.after().toNanos(), TimeUnit.NANOSECONDS)
                        .keepAliveWithoutCalls(pings.withoutCalls());
                if (!pings.timeout().isZero()) {
                    builder.keepAliveTimeout(pings.timeout().toNanos(), TimeUnit.NANOSECONDS);
                }
            }
            return builder.build();
        } catch (RuntimeException e) { // the keys are unusable, or no transport can serve the endpoint
            throw new EtcdException(StatusCode.UNAVAILABLE, FailureText.of(e));
        } catch (LinkageError | ServiceConfigurationError e) {
            throw new EtcdException(StatusCode.UNAVAILABLE, Adapters.explainMissing(e));
        }
    }

    private static EtcdException closing() {
        return new EtcdException(StatusCode.CANCELED, "grpc: the client connection is closing");
    }

    @Override
    public Channel renewals() {
        return renewals == null ? this : renewals;
    }

    @Override
    public void disconnect() {
        if (renewals != null) {
            renewals.disconnect();
        }
        List<Connection> open;
        synchronized (this) {
            current = null;
            disconnects++;
            further.clear();
            open = List.copyOf(connections);
        }
        open.forEach(Connection::drain);
    }

    @Override
    public void close() {
        if (renewals != null) {
            renewals.close();
        }
        List<Connection> open;
        synchronized (this) {
            closed = true;
            current = null;
            open = List.copyOf(connections);
            connections.clear();
        }
        open.forEach(connection -> connection.abort(closing()));
    }
}
