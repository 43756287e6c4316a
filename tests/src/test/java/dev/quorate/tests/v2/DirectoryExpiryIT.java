/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.LeaseRevokeRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class DirectoryExpiryIT {
    /** The test sends only gRPC after the restart, because HTTP is otherwise started by its first connection. */
    @Test
    void completesAnExpiryAfterARestartWithoutAnHttpRequest(@TempDir Path work)
            throws IOException, InterruptedException {
        try (V2Server server = V2Server.start(TestPrograms.quorate(), work)) {
            assertThat(server.send("PUT /v2/keys/d?dir=true&ttl=500").join().status())
                    .isEqualTo(201);
            assertThat(server.send("PUT /v2/keys/d/file?ttl=500 value=x").join().status())
                    .isEqualTo(201);
        }
        int port = Ports.next();
        ServerCommand command = ServerCommand.quorate(work).port(port).flags("--enable-v2", "--name=m1");
        ManagedChannel channel = Rpc.channel("127.0.0.1:" + port);
        try (ServerProcess server = command.spawn()) {
            server.awaitLine("serving client traffic");
            assertThat(read(channel, "/d/file").getCount()).isEqualTo(1);
            long lease = read(channel, "_v2/d/").getKvs(0).getLease();
            Rpc.call(channel, LeaseRevokeRequest.newBuilder().setID(lease).build(), 60_000);
            Conditions.await(
                    "the deletion of the file", () -> read(channel, "/d/file").getCount() == 0);
        } finally {
            channel.shutdownNow();
        }
    }

    private static RangeResponse read(ManagedChannel channel, String key) {
        return (RangeResponse) Rpc.call(
                channel,
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build(),
                60_000);
    }
}
