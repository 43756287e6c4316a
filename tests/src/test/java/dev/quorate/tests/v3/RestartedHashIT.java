/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.CompactionRequest;
import dev.quorate.wire.etcdserverpb.HashKVRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Hashes of compacted revisions are lost in a restart: real etcd 3.7.1 keeps them only in memory
 * ({@code server/storage/mvcc/hash.go}), and so does Quorate. {@link DifferentialIT} restarts only the Quorate servers
 * and therefore does not ask for such hashes after a restart.
 */
class RestartedHashIT {
    private static final String COMPACTED =
            ResponseFormat.ERROR + "OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted";

    @TempDir
    Path work;

    @Test
    void restartDiscardsHashesOfCompactions() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        List<String> expected = responses("etcd", etcd, List.of());

        assertThat(expected.subList(0, 2))
                .as("hashes of etcd at compacted revisions")
                .noneMatch(COMPACTED::equals);
        assertThat(expected.subList(3, 5)).as("etcd after a restart").containsOnly(COMPACTED);
        for (String storage : List.of("rocksdb", "h2")) {
            assertThat(responses(storage, TestPrograms.quorate(), List.of("--storage=" + storage)))
                    .as(storage)
                    .isEqualTo(expected);
        }
    }

    /**
     * Compacts at revisions 4, 7 and 9, restarts, and compacts again. Requests hashes before and after the restart and
     * at the end.
     */
    private List<String> responses(String name, Path program, List<String> flags)
            throws IOException, InterruptedException {
        try (TestServer server = new TestServer(name, program, work.resolve(name), flags, true)) {
            for (int i = 0; i < 12; i++) {
                call(
                        server,
                        Call.PUT,
                        PutRequest.newBuilder()
                                .setKey(GeneratorState.small(i % 3))
                                .setValue(value(i))
                                .build());
            }
            compact(server, 4);
            compact(server, 7);
            compact(server, 9);
            List<String> responses = new ArrayList<>(hashes(server, 4, 7, 9));
            server.restart();
            responses.addAll(hashes(server, 4, 7, 9));
            compact(server, 11);
            compact(server, 12);
            responses.addAll(hashes(server, 9, 11, 12));
            return responses;
        }
    }

    private static ByteString value(int number) {
        return ByteString.copyFromUtf8("v" + number);
    }

    /** Waits until the compaction has finished, because its hash is available only then. */
    private static void compact(TestServer server, long revision) {
        String result = call(
                server,
                Call.COMPACT,
                CompactionRequest.newBuilder()
                        .setRevision(revision)
                        .setPhysical(true)
                        .build());
        assertThat(result).doesNotStartWith(ResponseFormat.ERROR);
    }

    private static List<String> hashes(TestServer server, long... revisions) {
        List<String> responses = new ArrayList<>();
        for (long revision : revisions) {
            responses.add(call(
                    server,
                    Call.HASH_KV,
                    HashKVRequest.newBuilder().setRevision(revision).build()));
        }
        return responses;
    }

    private static String call(TestServer server, String method, Message message) {
        return server.call(Call.of(method, message)).text().strip();
    }
}
