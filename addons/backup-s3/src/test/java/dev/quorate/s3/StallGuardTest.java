/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

@Tag("slow")
class StallGuardTest {
    private final AtomicBoolean aborted = new AtomicBoolean();

    /** Sends ten bytes per second. */
    private final SdkHttpClient slow = new SdkHttpClient() {
        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
            return new ExecutableHttpRequest() {
                @Override
                public HttpExecuteResponse call() throws IOException {
                    InputStream body =
                            request.contentStreamProvider().orElseThrow().newStream();
                    while (body.read(new byte[1]) > 0) {
                        LockSupport.parkNanos(100_000_000);
                    }
                    return HttpExecuteResponse.builder().build();
                }

                @Override
                public void abort() {
                    aborted.set(true);
                }
            };
        }

        @Override
        public void close() {}
    };

    @Test
    void letsAnUploadThatMovesOutlastTheTimeout() throws IOException {
        SdkHttpRequest put = SdkHttpRequest.builder()
                .method(SdkHttpMethod.PUT)
                .uri(URI.create("http://127.0.0.1:0/"))
                .build();
        new StallGuard(slow, Duration.ofSeconds(2))
                .prepareRequest(HttpExecuteRequest.builder()
                        .request(put)
                        .contentStreamProvider(() -> new ByteArrayInputStream(new byte[30]))
                        .build())
                .call();
        assertThat(aborted).isFalse();
    }
}
