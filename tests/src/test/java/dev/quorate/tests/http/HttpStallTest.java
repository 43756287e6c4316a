/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The gRPC transport and the HTTP endpoint meet only in the distribution. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpStallTest {
    @Test
    @Tag("slow")
    void registersTheHttpEventLoopForStallDetection() throws IOException {
        Map<String, Executor> workers = new ConcurrentHashMap<>();
        ListenerSettings settings =
                new ListenerSettings(List.of("http://127.0.0.1:0"), 4096, 100, 1_000_000, 1L << 50, 1L << 40);
        ApiTransport transport =
                ServiceLoader.load(ApiTransport.class).findFirst().orElseThrow();
        try (EmbeddedMember member = EmbeddedMember.inMemory().start();
                ApiTransport.Running ports =
                        transport.prepare(member.services(), settings, Metrics.NONE, fault -> {}, workers::put)) {
            ports.listen();
            try (InputStream page =
                    URI.create(ports.clientUrls().get(0) + "/version").toURL().openStream()) {
                assertThat(page.readAllBytes()).isNotEmpty();
            }

            assertThat(workers).containsKey("http_event_loop");
            Executor loop = Objects.requireNonNull(workers.get("http_event_loop"));
            assertThat(CompletableFuture.supplyAsync(Thread::currentThread, loop)
                            .join()
                            .getName())
                    .startsWith("vert.x-eventloop");
        }
    }
}
