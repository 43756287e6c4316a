/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.transport.ListenerSettings;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A watch stream that asks for pauses. */
@Timeout(60)
class PausedWatchTest {
    private static final int RESPONSES = 5;

    /** Asks for a pause before each response, and never calls back. */
    private static final class Pausing implements WatchStream {
        private int sent;
        private boolean paused;
        private boolean pauseOver;
        private volatile boolean polledEarly;

        @Override
        public void create(WatchCreateRequest request) {}

        @Override
        public void cancel(long watchId) {}

        @Override
        public void requestProgress() {}

        @Override
        public long pauseNanos(long nowNanos) {
            pauseOver = paused || sent == RESPONSES;
            paused = true;
            return pauseOver ? 0 : 1_000_000;
        }

        @Override
        public @Nullable WatchResponse poll() {
            if (sent == RESPONSES) {
                return null;
            }
            if (!pauseOver) {
                polledEarly = true;
            }
            paused = false;
            sent++;
            return new WatchResponse(ResponseHeader.ofRevision(sent), 0, false, false, 0, "", false, Events.EMPTY);
        }

        @Override
        public void close() {}
    }

    @Test
    void continuesAfterEachPause() throws Exception {
        ListenerSettings settings = new ListenerSettings(List.of("http://127.0.0.1:0"), 4096, 0, 0, 0, 0);
        try (FakeMember member = new FakeMember(settings, new MemoryBudget(50 << 20))) {
            Pausing stream = new Pausing();
            member.when("Watches.open", arguments -> stream);
            Semaphore received = new Semaphore(0);
            ClientCall<byte[], byte[]> call = member.channel()
                    .newCall(
                            FakeMember.method("etcdserverpb.Watch/Watch", MethodType.BIDI_STREAMING),
                            CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(byte[] message) {
                            received.release();
                        }
                    },
                    new Metadata());
            call.request(RESPONSES);
            call.sendMessage(new byte[0]);
            received.acquire(RESPONSES);
            assertThat(stream.polledEarly).isFalse();
            assertThat(member.faults).isEmpty();
        }
    }
}
