/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.DefragmentRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Writes that fail because of a file size limit, which simulates a full disk. A failed write stops the member with a
 * non-zero exit code, and all acknowledged writes are still there after a restart without the limit.
 */
@EnabledOnOs(OS.LINUX)
class DiskFailureIT {
    private static final int MEGABYTE = 1 << 20;

    @TempDir
    Path work;

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "h2"})
    void stopsWhenLogWriteFails(String storage) throws IOException, InterruptedException {
        List<String> flags = List.of("--storage=" + storage);
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, flags)) {
            ManagedChannel channel = Rpc.channel(server.endpoint());
            for (int i = 0; i < 40; i++) { // each write adds at least 4 KiB to the log
                put(channel, i, 10);
            }
            limitFileSize(server, 64 << 10);
            assertThatThrownBy(() -> put(channel, 40, 10)).isInstanceOf(StatusRuntimeException.class);
            assertThat(server.awaitEnd()).isNotZero();
            channel.shutdownNow();
        }
        assertThat(Files.readString(work.resolve("log")))
                .contains("the member has failed and stops")
                .contains("cannot write the log in " + work.resolve("data"))
                .containsPattern("\"error\":\"cannot write the log in [^\"]*: File too large\"");
        assertHolds(flags, 40);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "h2"})
    void stopsWhenStoreWriteFails(String storage) throws IOException, InterruptedException {
        List<String> flags = List.of("--storage=" + storage);
        int last = 70;
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, flags)) {
            ManagedChannel channel = Rpc.channel(server.endpoint());
            for (int i = 0; i < last; i++) { // enough to start a new log segment just before the limit
                put(channel, i, MEGABYTE);
            }
            limitFileSize(server, 20 * MEGABYTE);
            assertThatThrownBy(() -> Rpc.call(channel, DefragmentRequest.getDefaultInstance()))
                    .isInstanceOf(StatusRuntimeException.class);
            assertThatThrownBy(() -> {
                        for (int i = last; i < last + 10; i++) {
                            put(channel, i, 10);
                        }
                    })
                    .isInstanceOf(StatusRuntimeException.class);
            assertThat(server.awaitEnd()).isNotZero();
            channel.shutdownNow();
        }
        assertThat(Files.readString(work.resolve("log")))
                .contains("the member has failed and stops")
                .containsPattern("\"error\":\"[^\"]*store[^\"]*File too large")
                .doesNotContainPattern("\"error\":\"[^\"]*Exception")
                .doesNotContain("cannot write the log");
        assertHolds(flags, last);
    }

    @Test
    void reportsALogFileThatItCannotWriteAndARaisedAlarm() throws IOException, InterruptedException {
        assumeTrue(Files.exists(Path.of("/dev/full")));
        List<String> flags = List.of("--log-outputs=stderr,/dev/full", "--quota-backend-bytes=500000");
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, flags)) {
            ManagedChannel channel = Rpc.channel(server.endpoint());
            assertThatThrownBy(() -> put(channel, 0, MEGABYTE)).hasMessageContaining("database space exceeded");
            channel.shutdownNow();
        }
        assertThat(Files.readString(work.resolve("log")))
                .containsPattern("/dev/full.*: No space left on device")
                .containsPattern("alarm raised.*NOSPACE.*compact and defragment");
    }

    private static void put(ManagedChannel channel, int number, int bytes) {
        byte[] value = new byte[bytes];
        new Random(number).nextBytes(value); // compressed zeros would stay below the limit
        Rpc.call(
                channel,
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k" + number))
                        .setValue(ByteString.copyFrom(value))
                        .build());
    }

    private static void limitFileSize(ServerProcess server, int bytes) throws IOException, InterruptedException {
        Process limit = new ProcessBuilder("prlimit", "--pid=" + server.handle().pid(), "--fsize=" + bytes)
                .inheritIO()
                .start();
        assertThat(limit.waitFor()).isZero();
    }

    private void assertHolds(List<String> flags, int count) throws IOException, InterruptedException {
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, flags)) {
            ManagedChannel channel = Rpc.channel(server.endpoint());
            for (int i = 0; i < count; i++) {
                RangeResponse found = (RangeResponse) Rpc.call(
                        channel,
                        RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k" + i))
                                .setKeysOnly(true)
                                .build());
                assertThat(found.getCount()).as("number of keys named k%d", i).isEqualTo(1);
            }
            channel.shutdownNow();
        }
    }
}
