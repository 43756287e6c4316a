/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.View;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.client.channel.Channel;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The library at a server that allows few streams on a connection. */
@Timeout(120)
class StreamLimitTest {
    private static final int EACH = 20;

    @Test
    void servesHoldsWatchesAndViewsBesideAListenerThatIsStuck() throws InterruptedException {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                        .settings(Map.of("max-concurrent-streams", "16"))
                        .listen("http://127.0.0.1:0")
                        .start();
                Quorate store = Quorate.builder(member.clientUrls().get(0))
                        .timeLimit(Duration.ofSeconds(30))
                        .ttl(Duration.ofMinutes(1))
                        .open()) {
            store.watch("keys/", changes -> get(released));
            List<Hold> holds = new ArrayList<>();
            List<View> views = new ArrayList<>();
            AtomicInteger seen = new AtomicInteger();
            for (int i = 0; i < EACH; i++) {
                holds.add(store.lock("locks/" + i));
                views.add(store.view("keys/"));
                store.watch("keys/", changes -> seen.addAndGet(changes.size()));
            }

            store.put("keys/a", "1");
            store.put("keys/b", "2");
            Conditions.await("the changes in each watch", () -> seen.get() == 2 * EACH);
            Conditions.await(
                    "the changes in each view",
                    () -> views.stream()
                            .allMatch(view -> view.snapshot().entries().size() == 2));
            assertThat(holds).allMatch(Hold::isHeld);
            released.complete(true);
        }
    }

    private static RecordedCall call(Channel channel, Method<?, ?> method) {
        return new RecordedCall(channel, method, Map.of(), Duration.ZERO, Bytes.EMPTY);
    }

    @Test
    void endsTheNewestStreamForAWriteAndKeepsRoomFromThenOn() throws IOException {
        try (ScriptedServer server = new ScriptedServer();
                Channel channel = ChannelKind.GRPC_JAVA.open(server.endpoint())) {
            server.set(ScriptedServer.STREAMS_MAX, 4);
            get(channel.connect());
            List<RecordedCall> watches = IntStream.range(0, 4)
                    .mapToObj(i -> call(channel, WatchMethods.WATCH))
                    .toList();
            watches.forEach(watch -> take(server.streams));

            RecordedCall put = call(channel, KvMethods.PUT);
            take(server.streams).answer(Bytes.EMPTY);
            put.endsWith(StatusCode.OK);
            watches.get(3).endsWith(StatusCode.UNAVAILABLE);
            assertThat(get(watches.get(3).end).text()).contains("only 4 streams");
            assertThat(watches.subList(0, 3)).noneMatch(watch -> watch.end.isDone());

            for (int i = 0; i < 6; i++) {
                call(channel, WatchMethods.WATCH);
                assertThat(take(server.streams).connection).isSameAs(server.connections.get(1 + i / 3));
            }

            server.refuseConnections();
            RecordedCall homeless = call(channel, WatchMethods.WATCH);
            homeless.endsUnprocessed(StatusCode.UNAVAILABLE);
            assertThat(get(homeless.end).text()).contains("only 4 streams", "a further connection has failed");
        }
    }
}
