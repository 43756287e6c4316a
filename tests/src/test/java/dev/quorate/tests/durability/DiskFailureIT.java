/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.quorate.tests.harness.Disk;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerCommand;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Writes that fail on a full disk, or because of a file size limit that simulates one. A failed write stops the member
 * with a non-zero exit code, and all acknowledged writes are still there after a restart without the limit.
 */
@EnabledOnOs(OS.LINUX)
class DiskFailureIT {
    private static final int MEGABYTE = 1 << 20;
    private static final int LARGE_PUTS = 10; // of a megabyte each; the last two are in the second WAL file
    private static final String TORN = "discarding an incomplete write";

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
    void keepsAcknowledgedWritesWhenAWriteToASparseFileEndsHalfway() throws IOException, InterruptedException {
        List<String> flags = List.of("--storage=rocksdb");
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, flags)) {
            beginSecondLogFile(server);
            assertThat(endsWithSparseFile(work.resolve("data/member/wal"))).isTrue();
            limitFileSize(server, 5 * MEGABYTE / 2);
            assertStopsAtNextPut(server, "File too large");
        }
        assertHolds(flags, LARGE_PUTS);
        assertThat(work.resolve("log")).content().contains(TORN);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void continuesAfterTheDiskHasFilledUnderASparseFile(boolean withEtcd) throws IOException, InterruptedException {
        Path successor = withEtcd ? TestPrograms.etcdProgramOrSkip("etcd") : TestPrograms.quorate();
        try (Disk disk = new Disk(work.resolve("disk"), 4)) {
            ServerCommand quorate = withLogOn(disk, TestPrograms.quorate()).flags("--storage=bbolt");
            try (ServerProcess server = quorate.start()) {
                beginSecondLogFile(server);
                assertThat(endsWithSparseFile(disk.files().resolve("wal"))).isTrue();
                Path halfAPut = Files.write(disk.files().resolve("other"), new byte[MEGABYTE / 2]);
                disk.fill();
                Files.delete(halfAPut);
                assertStopsAtNextPut(server, disk.failure());
            }
            try (ServerProcess stillFull = quorate.spawn()) {
                assertThat(stillFull.awaitEnd()).isNotZero();
                assertThat(work.resolve("log")).content().containsPattern(disk.failure());
            }
            disk.free();
            try (ServerProcess server = (withEtcd ? withLogOn(disk, successor) : quorate).start()) {
                assertThat(work.resolve("log")).content().contains(withEtcd ? "repaired" : TORN);
                assertHolds(server, LARGE_PUTS);
                putLarge(server, LARGE_PUTS, LARGE_PUTS + 1);
            }
            try (ServerProcess server = quorate.start()) {
                assertHolds(server, LARGE_PUTS + 1);
            }
        }
    }

    @Test
    void reservesTheSpaceOfTheLogOnADiskWithLittleRoom() throws IOException, InterruptedException {
        try (Disk disk = new Disk(work.resolve("disk"), 1);
                ServerProcess server = withLogOn(disk, TestPrograms.quorate()).start()) {
            beginSecondLogFile(server);
            assertThat(endsWithSparseFile(disk.files().resolve("wal"))).isFalse();
            disk.fill();
            putLarge(server, LARGE_PUTS, LARGE_PUTS + 1);
        }
    }

    private ServerCommand withLogOn(Disk disk, Path program) {
        assumeTrue(disk.isMounted(), "needs a mount namespace");
        return ServerCommand.of(program, work)
                .flags("--wal-dir=" + work.resolve("disk/wal"))
                .process(builder -> builder.command().addAll(0, disk.commandPrefix()));
    }

    private static void beginSecondLogFile(ServerProcess server) throws IOException {
        assumeTrue(
                server.log().stream().noneMatch(line -> line.contains("\"direct-io\":false")),
                "sparse files need direct I/O");
        putLarge(server, 0, LARGE_PUTS);
    }

    private static void putLarge(ServerProcess server, int from, int to) {
        ManagedChannel channel = Rpc.channel(server.endpoint());
        try {
            for (int i = from; i < to; i++) {
                put(channel, i, MEGABYTE);
            }
        } finally {
            channel.shutdownNow();
        }
    }

    private void assertStopsAtNextPut(ServerProcess server, String cause) throws IOException, InterruptedException {
        assertThatThrownBy(() -> putLarge(server, LARGE_PUTS, LARGE_PUTS + 1))
                .isInstanceOf(StatusRuntimeException.class);
        assertThat(server.awaitEnd()).isNotZero();
        assertThat(work.resolve("log")).content().containsPattern("cannot write the log in .*" + cause);
    }

    private static boolean endsWithSparseFile(Path wal) throws IOException, InterruptedException {
        try (Stream<Path> files = Files.list(wal)) {
            Path last = files.filter(file -> file.toString().endsWith(".wal"))
                    .max(Path::compareTo)
                    .orElseThrow();
            String sectors =
                    Program.run(List.of("stat", "--format=%b", last.toString())).out();
            return Long.parseLong(sectors.strip()) * 512 < Files.size(last) / 2;
        }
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
            assertHolds(server, count);
        }
    }

    private static void assertHolds(ServerProcess server, int count) {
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
