/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A checksum failure is among the causes of the exception that ends a startup. */
class CorruptStartTest {
    @ParameterizedTest
    @CsvSource({
        "wal/0000000000000000-0000000000000000.wal, CRC mismatch",
        "store-h2/quorate.mv.db, its block has the checksum"
    })
    void failsWithAChecksumFailure(String name, String reason, @TempDir Path data) throws IOException {
        MemberConfig config = MemberConfig.DEFAULTS.with(Flags.STORAGE, "h2").with(Flags.DATA_DIR, data);
        try (RunningMember member = RunningMember.start(config)) {
            member.services()
                    .kv()
                    .put(PutRequest.of(Bytes.utf8("key"), Bytes.utf8("needle")))
                    .join();
        }
        Path file = data.resolve("member").resolve(name);
        String content = Files.readString(file, StandardCharsets.ISO_8859_1);
        assertThat(content.indexOf("needle")).isPositive();
        Files.writeString(file, content.replace("needle", "noodle"), StandardCharsets.ISO_8859_1);

        assertThatThrownBy(() -> RunningMember.start(config).close())
                .isInstanceOf(BootException.class)
                .matches(ChecksumException::isIn)
                .message()
                .containsOnlyOnce(reason)
                .doesNotContain("Exception");
    }
}
