/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.WatchMemory;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.watch.EventBatches.Batch;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks when the queue is full, and when it wakes up its consumer and its producer. */
class ResponseQueueTest {
    private final ResponseQueue queue = new ResponseQueue(
            new WatchSettings(1000, 1 << 20, 1000, 16, 50, 5_000, 1000), new WatchMemory(new MemoryBudget(1 << 30)));

    private static Batch events(int bytes) {
        return new Batch(Events.ofEncoded(List.of(Bytes.wrap(new byte[bytes]))), bytes, 2, 1);
    }

    private static WatchResponse response(Batch batch) {
        return Fragments.response(ResponseHeader.ofRevision(2), 0, false, batch.events());
    }

    private boolean add(Batch batch) {
        return queue.add(response(batch), batch);
    }

    @Test
    void wakesConsumerOnlyAfterItFoundEmptyQueue() {
        assertThat(add(events(1))).isTrue();
        assertThat(add(events(1))).isFalse();
        queue.take();
        queue.take();
        assertThat(add(events(1))).as("consumer has not polled again").isFalse();
        queue.take();
        assertThat(queue.take().response()).isNull();
        assertThat(add(events(1))).isTrue();
    }

    @Test
    void reportsRoomWhenHalfEmptyIfProducerFoundFullQueue() {
        for (int i = 0; i < 4; i++) {
            assertThat(queue.hasRoom()).isTrue();
            add(events(200));
        }
        assertThat(queue.hasRoom()).isFalse();
        assertThat(queue.take().hasRoomAgain()).isFalse();
        assertThat(queue.take().hasRoomAgain()).as("656 of 1000 bytes are left").isFalse();
        assertThat(queue.take().hasRoomAgain()).isTrue();
        assertThat(queue.take().hasRoomAgain()).as("already reported").isFalse();
    }

    @Test
    void countsSharedEventsOnce() {
        Batch shared = events(600);
        add(shared);
        add(shared);
        assertThat(queue.hasRoom()).isTrue();
        add(events(600));
        assertThat(queue.hasRoom()).isFalse();
        queue.take();
        assertThat(queue.take().hasRoomAgain()).isFalse();
        assertThat(queue.take().hasRoomAgain()).isTrue();
    }

    @Test
    void closeReturnsPendingResponsesAndIgnoresNewOnes() {
        WatchResponse pending = response(events(2000));
        queue.add(pending, null);
        assertThat(queue.close()).containsExactly(pending);
        assertThat(add(events(1))).isFalse();
        assertThat(queue.take().response()).isNull();
        assertThat(queue.hasRoom()).isTrue();
    }
}
