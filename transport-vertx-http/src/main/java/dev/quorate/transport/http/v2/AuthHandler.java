/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.LosslessUtf8;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Serves {@code /v2/auth} with the users and roles of v3. Thread-safe.
 *
 * <p>Source: etcd v3.4.45, {@code etcdserver/api/v2http/client_auth.go}.
 */
final class AuthHandler implements Handler {
    static final String PREFIX = "/v2/auth/";
    private static final List<String> METHODS = List.of("GET", "PUT", "DELETE");
    static final String JSON = "application/json";
    private static final int OK = 200;
    private static final int BAD_REQUEST = 400;
    private static final int UNAUTHORIZED = 401;
    private static final int METHOD_NOT_ALLOWED = 405;
    private static final int CONFLICT = 409;

    private final Users users;
    private final Maintenance maintenance;

    AuthHandler(Users users, Maintenance maintenance) {
        this.users = users;
        this.maintenance = maintenance;
    }

    @Override
    public CompletableFuture<Page> handle(HttpRequest request) {
        String text = LosslessUtf8.encode(request.path()).toUtf8(); // names of users and roles are valid UTF-8
        String path = text.substring(PREFIX.length()).replaceFirst("/+$", "");
        List<String> parts = List.of(path.split("/+", -1));
        if (parts.size() > 2) {
            return CompletableFuture.completedFuture(ErrorPages.message(BAD_REQUEST, "Invalid path"));
        }
        boolean whole = parts.size() == 1;
        List<String> allowed = whole && !path.equals("enable") ? List.of("GET") : METHODS;
        if (!allowed.contains(request.method())) {
            return CompletableFuture.completedFuture(
                    Page.error(METHOD_NOT_ALLOWED, "Method Not Allowed").with("Allow", String.join(",", allowed)));
        }
        return maintenance
                .status()
                .thenCompose(status -> users.withServices(request, user -> serve(user.auth(), parts, request))
                        .exceptionally(failure -> EtcdException.causeOf(failure) instanceof Refusal known
                                ? known.page()
                                : ErrorPages.of(EtcdException.causeOf(failure)))
                        .thenApply(page -> page.status() == UNAUTHORIZED
                                ? page
                                : page.with(
                                        "X-Etcd-Cluster-Id",
                                        Long.toHexString(status.header().clusterId()))));
    }

    private static CompletableFuture<Page> serve(Auth auth, List<String> parts, HttpRequest request) {
        if (parts.get(0).equals("enable")) {
            return switch (request.method()) {
                case "GET" ->
                    auth.status().thenApply(status -> Page.ok(JSON, "{\"enabled\":" + status.enabled() + "}\n"));
                case "PUT" -> enable(auth);
                default -> disable(auth);
            };
        }
        // Only the role root can list users. In etcd, all requests below need it.
        return auth.userList().thenCompose(list -> {
            String name = parts.size() == 1 ? "" : parts.get(1);
            return parts.get(0).equals("users")
                    ? new UserRequests(auth, list.names()).serve(name, request)
                    : new RoleRequests(auth).serve(name, request);
        });
    }

    /** Unlike etcd, does not create a role {@code guest} that permits everything to clients without a name. */
    private static CompletableFuture<Page> enable(Auth auth) {
        return auth.status().thenCompose(status -> {
            if (status.enabled()) {
                throw new Refusal(CONFLICT, "auth: already enabled");
            }
            return auth.enable()
                    .thenApply(done -> empty())
                    .exceptionallyCompose(failure -> refuse(
                            failure,
                            EtcdError.ROOT_USER_NOT_EXIST,
                            new Refusal(CONFLICT, "auth: No root user available, please create one")));
        });
    }

    private static CompletableFuture<Page> disable(Auth auth) {
        return auth.status().thenCompose(status -> {
            if (!status.enabled()) {
                throw new Refusal(CONFLICT, "auth: already disabled");
            }
            return auth.disable().thenApply(done -> empty());
        });
    }

    static Page empty() {
        return new Page(OK, Map.of(Page.TYPE, JSON), Bytes.EMPTY);
    }

    /** Replaces one specific error of a request by another. Passes all other errors on. */
    static <T> CompletableFuture<T> refuse(Throwable failure, EtcdError reason, Refusal refusal) {
        Throwable cause = EtcdException.causeOf(failure);
        return CompletableFuture.failedFuture(
                cause instanceof EtcdException known && known.is(reason) ? refusal : cause);
    }
}
