/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients that cancel a request while they receive the response, for example because of an expired deadline. */
@Tag("alone") // expects an empty server log, so a warning about a slow disk would fail it
@Tag("extended")
class CancelledResponsesIT {
    private static final int READS = 200;
    private static final MethodDescriptor<RangeRequest, RangeResponse> RANGE =
            MethodDescriptor.<RangeRequest, RangeResponse>newBuilder()
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .setFullMethodName("etcdserverpb.KV/Range")
                    .setRequestMarshaller(ProtoUtils.marshaller(RangeRequest.getDefaultInstance()))
                    .setResponseMarshaller(ProtoUtils.marshaller(RangeResponse.getDefaultInstance()))
                    .build();

    @TempDir
    Path work;

    /** Reads a value and cancels the call when the response headers arrive. */
    private static CompletableFuture<Status> readAndCancel(ManagedChannel channel, ByteString key) {
        CompletableFuture<Status> closed = new CompletableFuture<>();
        ClientCall<RangeRequest, RangeResponse> call = channel.newCall(RANGE, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata headers) {
                        call.cancel("no longer needed", null);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closed.complete(status);
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(RangeRequest.newBuilder().setKey(key).build());
        call.halfClose();
        return closed;
    }

    @Test
    void areNotLogged() throws Exception {
        ByteString key = ByteString.copyFromUtf8("large");
        try (ServerProcess server = ServerProcess.start(
                TestPrograms.quorate(),
                work,
                List.of("--warning-apply-duration=1h", "--warning-unary-request-duration=1h"))) {
            ManagedChannel channel = Rpc.channel(server.endpoint());
            try {
                Rpc.call(
                        channel,
                        PutRequest.newBuilder()
                                .setKey(key)
                                .setValue(ByteString.copyFrom(new byte[1_000_000]))
                                .build(),
                        60_000);
                int before = server.log().size();
                List<CompletableFuture<Status>> reads = IntStream.range(0, READS)
                        .mapToObj(read -> readAndCancel(channel, key))
                        .toList();
                reads.forEach(CompletableFuture::join);
                Rpc.call(channel, RangeRequest.newBuilder().setKey(key).build(), 60_000);

                List<String> log = server.log();
                assertThat(log.subList(before, log.size())).isEmpty();
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
