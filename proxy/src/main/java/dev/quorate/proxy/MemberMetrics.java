/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy;

import dev.quorate.api.security.Tls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads the page {@code /metrics} of a member. Thread-safe. */
final class MemberMetrics {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int OK = 200;

    private final Tls.@Nullable Credentials tls;
    private final Supplier<String> endpoint;
    private @Nullable HttpClient client; // guarded by this; created by the first request

    MemberMetrics(Tls.@Nullable Credentials tls, Supplier<String> endpoint) {
        this.tls = tls;
        this.endpoint = endpoint;
    }

    CompletableFuture<String> read() {
        String address = endpoint.get();
        String url = (address.contains("://") ? "" : tls == null ? "http://" : "https://") + address + "/metrics";
        CompletableFuture<HttpResponse<String>> exchange = client().sendAsync(
                        HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
        return exchange.copy()
                .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS) // that of a request would end with the headers
                .whenComplete((response, failure) -> exchange.cancel(true))
                .thenApply(response -> {
                    if (response.statusCode() != OK) {
                        throw new UncheckedIOException(new IOException(url + ": status " + response.statusCode()));
                    }
                    return response.body();
                });
    }

    private synchronized HttpClient client() {
        HttpClient known = client;
        if (known == null) {
            HttpClient.Builder builder =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT);
            known = (tls == null ? builder : builder.sslContext(tls.newContext())).build();
            client = known;
        }
        return known;
    }
}
