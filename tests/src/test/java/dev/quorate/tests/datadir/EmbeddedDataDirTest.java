/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Embedded members on and beside the data directories of other members. */
class EmbeddedDataDirTest {
    private static final Bytes KEY = Bytes.utf8("k");

    @TempDir
    Path work;

    /** Entry point of a child process, which has its own working directory. */
    public static void main(String[] arguments) {
        EmbeddedMember.on(Path.of("default.etcd")).start().close();
        EmbeddedMember.inMemory().start().close();
        assertThat(Path.of("in-memory.etcd")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "bbolt"})
    void opensADirectoryWithItsEngine(String engine) {
        try (EmbeddedMember member = EmbeddedMember.on(work).storage(engine).start()) {
            member.kv().put(PutRequest.of(KEY, KEY)).join();
        }
        try (EmbeddedMember member = EmbeddedMember.on(work).start()) {
            assertThat(member.kv().range(RangeRequest.of(KEY)).join().kvs()).hasSize(1);
        }
    }

    @Test
    void convertsToTheEngineOfAUrlButNotToTheDefault() {
        try (Quorate store = Quorate.open("file:" + work)) {
            store.put("key", "kept");
        }
        for (String query : List.of("?storage=bbolt", "")) {
            try (Quorate store = Quorate.open("file:" + work + query)) {
                assertThat(store.get("key")).isPresent();
            }
            assertThat(work.resolve("member/snap/db")).exists();
            assertThat(work.resolve("member/store-h2")).doesNotExist();
        }
    }

    @Test
    @Tag("slow")
    void startsInMemoryBesideTheDirectoryOfAServer() throws IOException, InterruptedException {
        Program program = Program.run(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                EmbeddedDataDirTest.class.getName()));
        assertThat(program.exitCode()).as(program.err()).isZero();
    }
}
