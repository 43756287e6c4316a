/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.v2;

import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.channel.Certificates;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Flag;
import dev.quorate.migrate.live.V2Client;
import dev.quorate.migrate.live.V2Client.Request;
import dev.quorate.migrate.live.V2Client.Response;
import java.io.IOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Sends the requests of a command as its global flags and the environment configure it. Not thread-safe. */
final class V2Session {
    /** Exit code for an error of the server. */
    static final int SERVER_ERROR = 4;

    private static final String DEFAULT_ENDPOINTS = "http://127.0.0.1:2379,http://127.0.0.1:4001";

    private final Arguments arguments;
    private final Console console;
    private final List<Server> servers = new ArrayList<>();

    /** Each endpoint has a client of its own, because errors name the failure of each. */
    private record Server(String url, String address, V2Client client) {}

    V2Session(Arguments arguments, Console console) {
        this.arguments = arguments;
        this.console = console;
        if (!setting("discovery-srv").isEmpty()) {
            throw failure(ExitException.FAILED, "--discovery-srv is not offered with ETCDCTL_API=2: use --endpoints");
        }
        try {
            List<URI> endpoints = endpoints();
            Certificates files =
                    new Certificates(setting("cert-file"), setting("key-file"), setting("ca-file"), "", true, false);
            boolean secured = files.isConfigured();
            for (URI endpoint : endpoints) {
                secured |= "https".equalsIgnoreCase(endpoint.getScheme());
            }
            SSLContext tls = secured ? files.context() : null;
            String credentials = credentials();
            for (URI endpoint : endpoints) {
                V2Client client = new V2Client(List.of(endpoint), credentials, tls);
                String address = endpoint.getRawAuthority().replaceFirst(".*@", "");
                servers.add(new Server(endpoint.getScheme() + "://" + address, address, client));
            }
        } catch (IOException | IllegalArgumentException e) {
            console.err().println(FailureText.of(e));
            throw new ExitException(ExitException.FAILED, "");
        }
        if (arguments.bool("debug")) {
            console.err()
                    .println("Cluster-Endpoints: "
                            + String.join(
                                    ", ", servers.stream().map(Server::url).toList()));
        }
    }

    static Flag[] flags() {
        return new Flag[] {
            Flag.string("endpoints", "", "URLs of the servers; by default " + DEFAULT_ENDPOINTS),
            Flag.string("endpoint", "", "old name of --endpoints"),
            Flag.string("peers", "", "old name of --endpoints").letter('C'),
            Flag.string("output", "simple", "output format: simple, extended or json")
                    .letter('o'),
            Flag.string("cert-file", "", "client certificate file (mTLS)"),
            Flag.string("key-file", "", "private key file for the client certificate"),
            Flag.string("ca-file", "", "CA bundle for verifying server certificates"),
            Flag.string("username", "", "user name, or name:password; prompts for the password if none is given")
                    .letter('u'),
            Flag.duration("timeout", "2s", "timeout per endpoint; 0 for no timeout"),
            Flag.duration("total-timeout", "5s", "timeout for the whole command; does not apply to watch"),
            Flag.bool("no-sync", "exit with code 4 instead of 2 if no endpoint is reachable"),
            Flag.bool("debug", "print the endpoints"),
            Flag.string("discovery-srv", "", "not supported").letter('D'),
            Flag.bool("insecure-discovery", "accepted for compatibility")
        };
    }

    /** Returns the failure of a command. The old program prints two spaces after "Error:". */
    static ExitException failure(int code, String message) {
        return new ExitException(code, " " + message);
    }

    /** Returns the first value that is not empty. Each flag precedes its variable. */
    private String setting(String... flags) {
        for (String flag : flags) {
            String variable = "ETCDCTL_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
            String value = arguments.text(flag).isEmpty()
                    ? console.environment().getOrDefault(variable, "")
                    : arguments.text(flag);
            if (!value.isEmpty()) {
                return value;
            }
        }
        return "";
    }

    private List<URI> endpoints() {
        String given = setting("endpoints", "endpoint", "peers");
        String scheme = (setting("ca-file") + setting("cert-file")).isEmpty() ? "http://" : "https://";
        List<URI> endpoints = new ArrayList<>();
        for (String each : (given.isEmpty() ? DEFAULT_ENDPOINTS : given).split(",", -1)) {
            if (!each.isBlank()) {
                endpoints.add(URI.create((each.contains("://") ? "" : scheme) + each.strip()));
            }
        }
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("client: no endpoints available");
        }
        return endpoints;
    }

    private @Nullable String credentials() {
        String user = setting("username");
        if (user.isEmpty()) {
            return null;
        }
        return user.contains(":") ? user : user + ":" + console.user().askPassword(console, "Password: ");
    }

    V2Event read(Request request) {
        return ResponseReader.read(send(request, true, arguments.nanos("timeout"), commandDeadline()));
    }

    /**
     * Sends a write to the first endpoint that accepts a connection. It is never repeated: it may have taken effect.
     */
    V2Event write(Request request) {
        return ResponseReader.read(send(request, false, arguments.nanos("timeout"), commandDeadline()));
    }

    /** Waits for an event. Repeats the request each time that the server ends it without one. */
    V2Event await(Request request) {
        while (true) {
            Response response = send(request, true, 0, Deadline.none(console.timer()));
            if (response.status() != HttpURLConnection.HTTP_OK
                    || !response.body().isEmpty()) {
                return ResponseReader.read(response);
            }
        }
    }

    private Deadline commandDeadline() {
        return Deadline.after(console.timer(), arguments.nanos("total-timeout"));
    }

    private Response send(Request request, boolean repeatable, long limitNanos, Deadline deadline) {
        List<String> errors = new ArrayList<>();
        boolean connected = false;
        for (Server server : servers) {
            requireTime(deadline, connected);
            long nanos = Math.min(limitNanos > 0 ? limitNanos : Long.MAX_VALUE, Math.max(1, deadline.remainingNanos()));
            try {
                Response response =
                        server.client.send(request.limit(Duration.ofNanos(nanos == Long.MAX_VALUE ? 0 : nanos)));
                if (response.status() < HttpURLConnection.HTTP_INTERNAL_ERROR) {
                    return response;
                }
                connected = true;
                errors.add(describe(server, response));
            } catch (IOException e) {
                connected |= !(e instanceof V2Client.NotConnectedException);
                errors.add(describe(server, e));
            }
            if (connected && !repeatable) {
                break;
            }
        }
        requireTime(deadline, connected);
        List<String> lines = new ArrayList<>();
        errors.forEach(error -> lines.add("error #" + lines.size() + ": " + error + "\n"));
        throw failure(
                exitCode(connected),
                "client: etcd cluster is unavailable or misconfigured; " + String.join("; ", lines) + "\n"
                        + String.join("", lines));
    }

    private void requireTime(Deadline deadline, boolean connected) {
        if (deadline.hasPassed()) {
            throw failure(exitCode(connected), "context deadline exceeded");
        }
    }

    /** The old program exits with 2 if its request for the members fails, which {@code --no-sync} omits. */
    private int exitCode(boolean connected) {
        return connected || arguments.bool("no-sync") ? SERVER_ERROR : ExitException.BAD_CONNECTION;
    }

    private static String describe(Server server, Response response) {
        boolean noLeader = response.status() == HttpURLConnection.HTTP_INTERNAL_ERROR
                || response.status() == HttpURLConnection.HTTP_UNAVAILABLE;
        return "client: etcd member " + server.url
                + (noLeader ? " has no leader" : " returns server error [" + response.status() + "]");
    }

    private static String describe(Server server, IOException failure) {
        if (failure.getCause() instanceof ConnectException cause) {
            return "dial tcp " + server.address + ": connect: "
                    + FailureText.of(cause).toLowerCase(Locale.ROOT);
        }
        return failure.getCause() instanceof SocketTimeoutException
                ? "client: endpoint " + server.url + " exceeded header timeout"
                : FailureText.of(failure);
    }
}
