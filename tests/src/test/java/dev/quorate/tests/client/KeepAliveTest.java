/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.client.channel.Channel;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Pings of all channels in one test, because none of them pings before 10 seconds of silence. */
@Timeout(180)
@Tag("slow")
class KeepAliveTest {
    @Test
    void replacesASilentConnectionAlthoughAllCallsAreShort() throws IOException {
        List<Channel> channels = new ArrayList<>();
        try (ScriptedServer server = new ScriptedServer()) {
            for (ChannelKind kind : ChannelKind.values()) {
                channels.add(kind.open(server.endpoint(), Duration.ofSeconds(1)));
            }
            channels.forEach(channel -> get(channel.connect()));
            List<ScriptedServer.Connection> silent = List.copyOf(server.connections);
            silent.forEach(ScriptedServer.Connection::stopWriting);
            server.onRequest((stream, request) -> stream.answer(request));

            Conditions.await("a response on each channel", () -> {
                Conditions.pause(Duration.ofMillis(300));
                return channels.stream().filter(KeepAliveTest::responds).count() == channels.size();
            });
            assertThat(silent).hasSameSizeAs(channels).allSatisfy(connection -> get(connection.closed));
        } finally {
            channels.forEach(Channel::close);
        }
    }

    private static boolean responds(Channel channel) {
        RecordedCall call = new RecordedCall(channel, KvMethods.PUT, Map.of(), Duration.ofMillis(100), Bytes.EMPTY);
        return get(call.end).code() == StatusCode.OK;
    }
}
