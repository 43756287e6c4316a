/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy;

import dev.quorate.api.security.Tls;
import dev.quorate.connect.HttpCaller;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads the page {@code /metrics} of a member. Thread-safe. */
final class MemberMetrics {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int OK = 200;

    private final String scheme;
    private final HttpCaller http;
    private final Supplier<String> endpoint;
    private CompletableFuture<String> latest = CompletableFuture.completedFuture(""); // guarded by this

    MemberMetrics(Tls.@Nullable Credentials tls, Supplier<String> endpoint) {
        this.scheme = tls == null ? "http://" : "https://";
        this.http = new HttpCaller(tls == null ? null : tls::newContext, null);
        this.endpoint = endpoint;
    }

    /** Concurrent callers share one request, since each request has a thread. */
    synchronized CompletableFuture<String> read() {
        if (latest.isDone()) {
            String address = endpoint.get();
            String url = (address.contains("://") ? "" : scheme) + address + "/metrics";
            latest = http.fetch(HttpCaller.Request.get(URI.create(url), 0), TIMEOUT)
                    .thenApply(response -> {
                        if (response.status() != OK) {
                            throw new UncheckedIOException(new IOException(url + ": status " + response.status()));
                        }
                        return response.body();
                    });
        }
        return latest.copy();
    }
}
