/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a member on migrated data. */
final class MigratedMemberTest {
    private static final Bytes FOO = Bytes.utf8("/foo");

    @TempDir
    private Path folder;

    private EmbeddedMember start() {
        return EmbeddedMember.on(folder).storage("bbolt").start();
    }

    @Test
    @Tag("slow")
    void continuesWithTheRevisionOfTheV2Store() throws IOException {
        RecordedMember.unpack("snapshot", folder);
        Migration.of(folder, RecordedMember.CLOCK)
                .ttl(TtlMode.KEEP)
                .hidden(false)
                .run(keys -> {});

        try (EmbeddedMember member = start()) {
            RangeResponse all = member.kv()
                    .range(RangeRequest.of(KeyRange.prefix(Bytes.EMPTY)))
                    .join();
            assertThat(all.count()).isEqualTo(26);
            assertThat(all.header().revision()).isEqualTo(60);
            member.kv().put(PutRequest.of(FOO, Bytes.utf8("new"))).join();
        }
        try (EmbeddedMember member = start()) {
            RangeResponse foo = member.kv().range(RangeRequest.of(FOO)).join();
            assertThat(foo.kvs().get(0).value()).isEqualTo(Bytes.utf8("new"));
            assertThat(foo.kvs().get(0).modRevision()).isEqualTo(61);
        }
    }

    /** The old data is renamed before the new data takes its place. */
    @Test
    void completesAMigrationThatEndedBetweenTheTwoSteps() throws IOException {
        RecordedMember.unpack("log", folder);
        Migration.of(folder, RecordedMember.CLOCK).run(keys -> {});
        Path aside = Files.createDirectory(folder.resolve("importing.tmp"));
        Files.move(folder.resolve("member"), aside.resolve("member"));

        try (EmbeddedMember member = start()) {
            assertThat(member.kv().range(RangeRequest.of(FOO)).join().count()).isEqualTo(1);
        }
    }

    @Test
    void refusesAMemberThatRuns() throws IOException {
        RecordedMember.unpack("log", folder);
        Migration.of(folder, RecordedMember.CLOCK).run(keys -> {});
        Path copy = folder.resolve("copy");
        try (EmbeddedMember member = start()) {
            assertThat(member.kv().range(RangeRequest.of(FOO)).join().count()).isEqualTo(1);
            assertThat(catchThrowable(() -> Migration.of(folder, RecordedMember.CLOCK)
                            .target(copy)
                            .run(keys -> {})))
                    .hasMessageContaining("in use by another process");
        }
        assertThat(copy).doesNotExist();
    }

    @Test
    void refusesAMemberWithoutV2Data() throws IOException {
        try (EmbeddedMember member = EmbeddedMember.on(folder).storage("h2").start()) {
            assertThat(member.kv().range(RangeRequest.of(FOO)).join().count()).isZero();
        }
        assertThat(catchThrowable(
                        () -> Migration.of(folder, RecordedMember.CLOCK).run(keys -> {})))
                .hasMessageContaining("has no v2 store");
        assertThat(Migration.of(folder, RecordedMember.CLOCK).isUnnecessary()).isTrue();
        assertThat(Migration.of(folder, RecordedMember.CLOCK)
                        .target(folder.resolve("copy"))
                        .isUnnecessary())
                .isFalse();
    }
}
