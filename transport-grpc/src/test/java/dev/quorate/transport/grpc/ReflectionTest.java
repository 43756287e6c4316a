/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import dev.quorate.wire.rpc.Rpc;
import dev.quorate.wire.rpc.RpcTable;
import io.grpc.CallOptions;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tools such as grpcurl get the declaration of every RPC from the member. */
class ReflectionTest {
    @Test
    @Tag("slow")
    void returnsTheFileThatDeclaresEachRpc() throws IOException {
        try (FakeMember member = new FakeMember()) {
            for (Rpc rpc : RpcTable.ALL) {
                ServerReflectionResponse response = ClientCalls.blockingUnaryCall(
                        member.channel(),
                        ServerReflectionGrpc.getServerReflectionInfoMethod(),
                        CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS),
                        ServerReflectionRequest.newBuilder()
                                .setFileContainingSymbol(rpc.name().replace('/', '.'))
                                .build());

                assertThat(FileDescriptorProto.parseFrom(
                                response.getFileDescriptorResponse().getFileDescriptorProto(0)))
                        .as(rpc.name())
                        .isEqualTo(rpc.descriptor().getFile().toProto());
            }
        }
    }
}
