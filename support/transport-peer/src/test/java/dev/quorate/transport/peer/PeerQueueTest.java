/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import org.junit.jupiter.api.Test;

class PeerQueueTest {
    private final PeerQueue outbox = new PeerQueue();

    private static OutboundMessage message(int bytes) {
        Message message = Message.of(MessageType.HEARTBEAT)
                .context(Bytes.wrap(new byte[bytes]))
                .build();
        return new OutboundMessage(message, null);
    }

    @Test
    void returnsMessagesInOrder() {
        OutboundMessage first = message(1);
        OutboundMessage second = message(2);
        assertThat(outbox.offer(first)).isTrue();
        assertThat(outbox.offer(second)).isTrue();

        assertThat(outbox.poll()).isSameAs(first);
        assertThat(outbox.poll()).isSameAs(second);
        assertThat(outbox.poll()).isNull();
        assertThat(outbox.isEmpty()).isTrue();
    }

    @Test
    void limitsTheNumberOfMessages() {
        for (int i = 0; i < PeerQueue.MESSAGES_MAX; i++) {
            assertThat(outbox.offer(message(0))).isTrue();
        }
        assertThat(outbox.offer(message(0))).isFalse();
        outbox.poll();
        assertThat(outbox.offer(message(0))).isTrue();
    }

    @Test
    void limitsTheBytesButAcceptsASingleLargeMessage() {
        OutboundMessage large = message((int) PeerQueue.BYTES_MAX + 1);
        assertThat(outbox.offer(large)).isTrue();
        assertThat(outbox.offer(message(0))).isFalse();
        outbox.clear();
        assertThat(outbox.offer(message(0))).isTrue();
        assertThat(outbox.offer(large)).isFalse();
    }
}
