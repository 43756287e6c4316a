/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Requests that are pending when a member shuts down fail with {@code UNAVAILABLE}, so that clients try the next
 * member.
 */
class ShutdownTest {
    private static final int MILLIS_MAX = 60_000;
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    @TempDir
    Path work;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void failsPendingRequestsAsUnavailable(boolean reading) throws IOException {
        String cluster = "a=http://127.0.0.1:" + FreePort.next() + ",b=http://127.0.0.1:" + FreePort.next();
        EmbeddedMember member = launch("a", cluster);
        EmbeddedMember other = launch("b", cluster);
        member.ready().join();
        other.ready().join();
        URI url = URI.create(member.clientUrls().get(0));
        ManagedChannel channel = Rpc.channel(url.getAuthority());
        try {
            other.close(); // without a quorum, no further request can complete
            Message request = reading
                    ? RangeRequest.newBuilder().setKey(KEY).build()
                    : PutRequest.newBuilder().setKey(KEY).build();
            CompletableFuture<Status> status = CompletableFuture.supplyAsync(() -> statusOf(channel, request));
            Rpc.call(
                    channel,
                    RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build(),
                    MILLIS_MAX);

            member.close();

            assertThat(status.join().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        } finally {
            channel.shutdownNow();
            member.close();
        }
    }

    private EmbeddedMember launch(String name, String cluster) {
        return EmbeddedMember.on(work.resolve(name))
                .name(name)
                .initialCluster(cluster)
                .listen("http://127.0.0.1:0")
                .launch();
    }

    private static Status statusOf(ManagedChannel channel, Message request) {
        try {
            Rpc.call(channel, request, MILLIS_MAX);
            return Status.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus();
        }
    }
}
