/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.channel.DefaultEventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A reply that throws an exception closes only its own call. */
class ReplyQueueTest {
    private final List<Throwable> faults = new ArrayList<>();
    private final DefaultEventLoop loop = new DefaultEventLoop();

    @AfterEach
    void stop() {
        loop.shutdownGracefully();
    }

    @Test
    void sendsLaterRepliesAfterAnExceptionOrError() throws Exception {
        ReplyQueue.open(loop, new CallGuard(faults::add));
        ReplyQueue queue = loop.submit(ReplyQueue::ofThisLoop).get();
        StackOverflowError error = new StackOverflowError();

        assertThat(statusAfter(queue, new OutOfMemoryError("Cannot reserve 9 bytes of direct buffer memory")))
                .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(statusAfter(queue, new IllegalStateException("broken"))).isEqualTo(Status.Code.INTERNAL);
        assertThat(faults).isEmpty();
        queue.offer(new FakeCall(), () -> {
            throw error;
        });
        CompletableFuture<Void> later = new CompletableFuture<>();
        queue.offer(new FakeCall(), () -> later.complete(null));
        later.join();
        assertThat(faults).containsExactly(error);
    }

    private static Status.Code statusAfter(ReplyQueue queue, Throwable thrown) {
        FakeCall call = new FakeCall();
        queue.offer(call, () -> {
            if (thrown instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) thrown;
        });
        return call.closed.join().getCode();
    }

    private static final class FakeCall extends ServerCall<Bytes, Bytes> {
        private final CompletableFuture<Status> closed = new CompletableFuture<>();

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(Bytes message) {}

        @Override
        public void close(Status status, Metadata trailers) {
            closed.complete(status);
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<Bytes, Bytes> getMethodDescriptor() {
            return MethodDescriptor.<Bytes, Bytes>newBuilder()
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .setFullMethodName("etcdserverpb.KV/Put")
                    .setRequestMarshaller(RawMarshaller.INSTANCE)
                    .setResponseMarshaller(RawMarshaller.INSTANCE)
                    .build();
        }
    }
}
