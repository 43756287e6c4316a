/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.message.AuthMessages;
import dev.quorate.api.model.AuthenticateRequest;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.Timer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connection to one endpoint at a time, with the token of the client.
 *
 * <p>Source of the rules for repeated calls: etcd v3.7.1, {@code client/v3/retry_interceptor.go} and {@code retry.go}.
 */
final class Channel implements AutoCloseable {
    private static final String API_VERSION = "3.7";
    private static final int ATTEMPTS_MAX = 100;
    private static final long BACKOFF_NANOS = 25_000_000;
    private static final long CONNECT_BACKOFF_NANOS = 200_000_000;
    private static final int CONNECT_MILLIS_MAX = 5000;

    private final ClientSettings settings;
    private final List<Endpoint> endpoints;
    private final @Nullable ClientTls tls;
    private final Timer timer;
    private final Consumer<String> warnings;

    /** Index of the endpoint in use. The first one depends on the time, so that short commands use all members. */
    private int current;

    private @Nullable Http2Connection connection;
    private String token;
    private boolean warned;

    private Channel(
            ClientSettings settings,
            List<Endpoint> endpoints,
            @Nullable ClientTls tls,
            Timer timer,
            Consumer<String> warnings) {
        this.settings = settings;
        this.endpoints = endpoints;
        this.tls = tls;
        this.timer = timer;
        this.warnings = warnings;
        this.token = settings.credentials().token();
        this.current = (int) Math.floorMod(timer.monotonicNanos() / 1000, (long) endpoints.size());
    }

    static Channel create(ClientSettings settings, Timer timer, Consumer<String> warnings) throws IOException {
        if (settings.endpoints().isEmpty()) {
            throw new IllegalArgumentException("etcdclient: no available endpoints");
        }
        List<Endpoint> endpoints = new ArrayList<>();
        boolean secured = settings.tls().isConfigured();
        for (String text : settings.endpoints()) {
            Endpoint endpoint = Endpoint.parse(text);
            endpoints.add(endpoint);
            secured |= endpoint.security() == Endpoint.Security.REQUIRED;
        }
        return new Channel(settings, endpoints, secured ? ClientTls.load(settings.tls()) : null, timer, warnings);
    }

    Timer timer() {
        return timer;
    }

    /** Exchanges user and password for a token, if they are configured and the cluster uses authentication. */
    void authenticate() {
        ClientSettings.Credentials credentials = settings.credentials();
        if (!credentials.token().isEmpty()
                || credentials.user().isEmpty()
                || credentials.password().isEmpty()) {
            return;
        }
        ProtoWriter request = new ProtoWriter();
        AuthMessages.write(request, new AuthenticateRequest(credentials.user(), credentials.password()));
        Deadline limit = settings.dialTimeoutNanos() > 0
                ? Deadline.after(timer, settings.dialTimeoutNanos())
                : Deadline.none(timer);
        try {
            Bytes response = call("etcdserverpb.Auth/Authenticate", request.toBytes(), true, limit);
            setToken(
                    AuthMessages.authenticateResponse(new ProtoReader(response)).token());
        } catch (EtcdException e) {
            if (!e.is(EtcdError.AUTH_NOT_ENABLED)) {
                throw e;
            }
        }
    }

    private synchronized void setToken(String received) {
        token = received;
    }

    /** Performs a call with one request and one response. */
    Bytes call(String path, Bytes request, boolean repeatable, Deadline deadline) {
        boolean refreshed = false;
        int attempt = 0;
        while (true) {
            Http2Connection used = connect(deadline);
            try {
                GrpcStream stream = used.start(path, metadata(false), request);
                Bytes response = stream.receive(deadline);
                if (response == null || stream.receive(deadline) != null) {
                    throw new EtcdException(StatusCode.INTERNAL, "the server has not sent exactly one response");
                }
                return response;
            } catch (EtcdException e) {
                attempt++;
                if (isTokenProblem(e)
                        && !refreshed
                        && !settings.credentials().user().isEmpty()) {
                    refreshed = true;
                    authenticate();
                } else if (attempt < ATTEMPTS_MAX && isRepeatable(e, repeatable)) {
                    leave(used);
                    pause(attempt % endpoints.size() == 0 ? BACKOFF_NANOS : 0, deadline);
                } else {
                    throw e;
                }
            }
        }
    }

    private static boolean isTokenProblem(EtcdException e) {
        return e.is(EtcdError.INVALID_AUTH_TOKEN) || e.is(EtcdError.AUTH_OLD_REVISION) || e.is(EtcdError.USER_EMPTY);
    }

    private boolean isRepeatable(EtcdException e, boolean repeatable) {
        return e.is(EtcdError.NOT_SUPPORTED_FOR_LEARNER)
                ? endpoints.size() > 1
                : repeatable && e.code() == StatusCode.UNAVAILABLE;
    }

    GrpcStream open(String path, @Nullable Bytes request, boolean requireLeader, Deadline deadline) {
        return connect(deadline).start(path, metadata(requireLeader), request);
    }

    private synchronized Map<String, String> metadata(boolean requireLeader) {
        Map<String, String> metadata = new HashMap<>();
        metadata.put("client-api-version", API_VERSION);
        if (!token.isEmpty()) {
            metadata.put("token", token);
        }
        if (requireLeader) {
            metadata.put("hasleader", "true");
        }
        return metadata;
    }

    /** Returns the connection. Connects to the first endpoint that can be reached if there is none. */
    private synchronized Http2Connection connect(Deadline deadline) {
        if (connection != null && connection.isUsable()) {
            return connection;
        }
        while (true) {
            String problem = "";
            for (int i = 0; i < endpoints.size(); i++) {
                Endpoint endpoint = endpoints.get(current);
                try {
                    connection = Http2Connection.open(
                            endpoint, tlsFor(endpoint), settings, deadline.remainingMillis(CONNECT_MILLIS_MAX));
                    return connection;
                } catch (IOException e) {
                    problem += (problem.isEmpty() ? "" : "; ") + endpoint.text() + ": " + describe(e);
                    current = (current + 1) % endpoints.size();
                }
            }
            if (!warned) {
                warned = true;
                warnings.accept("cannot connect to " + problem);
            }
            pause(CONNECT_BACKOFF_NANOS, deadline);
        }
    }

    /** If a refused certificate caused the handshake to fail, report the certificate: it is more specific. */
    private static String describe(IOException e) {
        Throwable shown = e;
        while (shown.getCause() != null && shown.getCause() != shown) {
            shown = shown.getCause();
        }
        return shown.getMessage() == null ? shown.getClass().getSimpleName() : shown.getMessage();
    }

    private @Nullable ClientTls tlsFor(Endpoint endpoint) {
        return switch (endpoint.security()) {
            case REQUIRED -> tls;
            case NONE -> null;
            case IF_CONFIGURED -> settings.tls().isConfigured() ? tls : null;
        };
    }

    /** Moves to the next endpoint, unless another call has already done so. */
    private synchronized void leave(Http2Connection used) {
        if (connection == used && endpoints.size() > 1) {
            current = (current + 1) % endpoints.size();
            connection = null;
            used.close();
        }
    }

    private void pause(long nanos, Deadline deadline) {
        try {
            timer.pause(Math.min(nanos, deadline.remainingNanos()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw EtcdError.CONTEXT_CANCELED.exception();
        }
        if (deadline.hasPassed()) {
            throw EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception();
        }
    }

    @Override
    public synchronized void close() {
        if (connection != null) {
            connection.close();
        }
    }
}
