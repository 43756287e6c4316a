/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;

/** Ends an upload that has stalled. Sockets have no write timeout, and the SDK only limits a whole request. */
record StallGuard(SdkHttpClient client, Duration timeout) implements SdkHttpClient {
    /** The SDK's timeout for an upload. */
    static final Duration NO_TIMEOUT = Duration.ofDays(365);

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        return request.httpRequest().method() == SdkHttpMethod.PUT
                ? new Guarded(client, request, timeout)
                : client.prepareRequest(request);
    }

    @Override
    public String clientName() {
        return client.clientName();
    }

    @Override
    public void close() {
        client.close();
    }

    private static final class Guarded implements ExecutableHttpRequest {
        private final ExecutableHttpRequest request;
        private final Duration timeout;
        private volatile CompletableFuture<Boolean> stall = new CompletableFuture<>();

        Guarded(SdkHttpClient client, HttpExecuteRequest plain, Duration timeout) {
            this.timeout = timeout;
            HttpExecuteRequest.Builder watched = HttpExecuteRequest.builder().request(plain.httpRequest());
            plain.contentStreamProvider()
                    .ifPresent(body -> watched.contentStreamProvider(() -> watch(body.newStream())));
            request = client.prepareRequest(watched.build());
        }

        private InputStream watch(InputStream body) {
            return new FilterInputStream(body) {
                @Override
                public int read(byte[] target, int offset, int length) throws IOException {
                    if (stall.getNow(false)) { // the abort may have come before the connection
                        throw new SocketTimeoutException();
                    }
                    restartTimer();
                    return in.read(target, offset, length);
                }
            };
        }

        private void restartTimer() {
            if (stall.complete(false)) {
                stall = new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, timeout.toNanos(), TimeUnit.NANOSECONDS);
                var _ = stall.thenAccept(stalled -> {
                    if (stalled) {
                        Thread.ofPlatform()
                                .daemon()
                                .start(this::abort); // it may block, and the timer's thread is shared
                    }
                });
            }
        }

        @Override
        public HttpExecuteResponse call() throws IOException {
            restartTimer();
            try {
                return request.call();
            } catch (IOException | RuntimeException e) {
                if (stall.getNow(false)) {
                    throw new SocketTimeoutException("the upload has stalled");
                }
                throw e;
            } finally {
                stall.complete(false);
            }
        }

        @Override
        public void abort() {
            request.abort();
        }
    }
}
