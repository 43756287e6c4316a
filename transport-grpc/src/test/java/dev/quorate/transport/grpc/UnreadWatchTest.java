/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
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
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Watch streams that the client does not read. */
@Timeout(60)
class UnreadWatchTest {
    private static final int LARGE = 1_000_000;

    private final Semaphore closed = new Semaphore(0);

    /** Has a large response whenever it is polled. */
    private final class Endless implements WatchStream {
        @Override
        public void create(WatchCreateRequest request) {}

        @Override
        public void cancel(long watchId) {}

        @Override
        public void requestProgress() {}

        @Override
        public long nextBytes() {
            return LARGE;
        }

        @Override
        public WatchResponse poll() {
            Events events = Events.ofEncoded(List.of(Bytes.wrap(new byte[LARGE])));
            return new WatchResponse(ResponseHeader.ofRevision(2), 0, false, false, 0, "", false, events);
        }

        @Override
        public void close() {
            closed.release();
        }
    }

    @Test
    void endsStuckStreamAsUnavailableWhenAnotherNeedsItsMemory() throws Exception {
        ListenerSettings settings = new ListenerSettings(List.of("http://127.0.0.1:0"), 4096, 0, 0, 0, 0);
        try (FakeMember member = new FakeMember(settings, new MemoryBudget(50 << 20))) {
            member.when("Watches.open", arguments -> new Endless());
            CompletableFuture<Status> ended = new CompletableFuture<>();
            List<ClientCall<byte[], byte[]>> calls = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                ClientCall<byte[], byte[]> call = member.channel()
                        .newCall(
                                FakeMember.method("etcdserverpb.Watch/Watch", MethodType.BIDI_STREAMING),
                                CallOptions.DEFAULT);
                call.start(
                        new ClientCall.Listener<>() {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                ended.complete(status);
                            }
                        },
                        new Metadata());
                calls.add(call);
                call.sendMessage(new byte[0]);
            }
            closed.acquire();
            calls.forEach(call -> call.request(2)); // gRPC reports the end only to a client that reads
            assertThat(ended.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(member.faults).isEmpty();
        }
    }
}
