/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class OutboxesTest {
    private static final int LARGE = 1_500_000;

    private final MemoryShare share = new MemoryShare(16_000_000);
    private final Queue<Runnable> timer = new ArrayDeque<>();
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final Outboxes outboxes = new Outboxes(share, timer::add);

    private final class Stream {
        final Outbox outbox = outboxes.open(loop::add);
        int pendingBytes;
        boolean ended;

        Stream() {
            outbox.onRoom(() -> send(pendingBytes));
            outbox.onStuck(() -> ended = true);
        }

        void send(int bytes) {
            pendingBytes = bytes == 0 || outbox.tryAdd(bytes) ? 0 : bytes;
        }

        void read() {
            outbox.written(outbox.position());
        }
    }

    private void tick(int ticks) {
        for (int i = 0; i < ticks; i++) {
            if (!timer.isEmpty()) {
                timer.remove().run();
            }
            while (!loop.isEmpty()) {
                loop.remove().run();
            }
        }
    }

    private List<Stream> sendToNew(int streams) {
        List<Stream> opened = new ArrayList<>();
        for (int i = 0; i < streams; i++) {
            opened.add(new Stream());
            opened.get(i).send(LARGE);
        }
        return opened;
    }

    @Test
    void keepsUnreadStreamWhileNothingIsRefused() {
        Stream unread = new Stream();
        unread.send(3 * LARGE);
        tick(1000);
        assertThat(unread.ended).isFalse();
        unread.outbox.close();
        tick(1);
        assertThat(share.usedBytes()).isZero();
        assertThat(timer).isEmpty();
    }

    @Test
    void servesStreamsInTurnWithoutEndingThoseThatRead() {
        List<Stream> streams = sendToNew(100);
        for (int round = 0; round < 100; round++) {
            assertThat(share.usedBytes()).isLessThan(share.limitBytes());
            streams.forEach(Stream::read);
            tick(1);
        }
        assertThat(streams).allMatch(stream -> !stream.ended && stream.pendingBytes == 0);
        assertThat(share.usedBytes()).isZero();
    }

    @Test
    void endsUnreadStreamsAndServesReadersMeanwhile() {
        Stream reader = new Stream();
        reader.send(LARGE);
        reader.read();
        List<Stream> unread = sendToNew(1000);
        for (int round = 0; round < 2 * Outboxes.GRACE_TICKS; round++) {
            reader.send(LARGE);
            assertThat(reader.pendingBytes).isZero();
            assertThat(share.usedBytes()).isLessThan(share.limitBytes());
            reader.read();
            tick(1);
        }
        assertThat(reader.ended).isFalse();
        assertThat(unread.stream().filter(stream -> !stream.ended)).hasSizeLessThan(10);
        unread.forEach(stream -> stream.outbox.close());
        assertThat(share.usedBytes()).isZero();
    }
}
