/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AcceptGateTest {
    private int room;
    private final EmbeddedChannel port = new EmbeddedChannel(new AcceptGate(connection -> room > 0 && room-- > 0));
    private final EmbeddedChannel first = new EmbeddedChannel();
    private final EmbeddedChannel second = new EmbeddedChannel();

    private void pause() {
        port.advanceTimeBy(AcceptGate.PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        port.runScheduledPendingTasks();
    }

    @Test
    void letsConnectionsWaitForRoomInTheirOrder() {
        port.freezeTime();
        port.writeInbound(first, second);
        assertThat(port.inboundMessages()).isEmpty();
        assertThat(port.config().isAutoRead()).isFalse();

        room = 1;
        pause();
        assertThat(port.inboundMessages()).containsExactly(first);
        assertThat(port.config().isAutoRead()).isFalse();

        room = 1;
        pause();
        assertThat(port.inboundMessages()).containsExactly(first, second);
        assertThat(port.config().isAutoRead()).isTrue();
    }

    @Test
    void closesWaitingConnectionsWithThePort() {
        port.writeInbound(first);
        port.close();
        assertThat(first.isOpen()).isFalse();
    }

    @Test
    void waitsForEventLoopsThatLag() {
        port.freezeTime();
        room = Integer.MAX_VALUE;
        int passed = AcceptGate.BATCH * AcceptGate.BATCHES_MAX;
        for (int i = 0; i <= passed; i++) {
            port.writeInbound(first);
        }
        pause();
        assertThat(port.inboundMessages()).hasSize(passed);

        first.advanceTimeBy(1, TimeUnit.SECONDS);
        first.runScheduledPendingTasks();
        pause();
        assertThat(port.inboundMessages()).hasSize(passed + 1);
    }
}
