/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Flyway and Liquibase stop an application if a file that they have run changes. A correction needs a new file. */
class ReleasedScriptsTest {
    @ParameterizedTest
    @CsvSource({
        "schema.sql, 1f7cf8971ce38b68631e9a80d88ee69dad5606642fe4f24ca2a73b2d5410221f",
        "upgrade-2.sql, 5b166ecb1c7350e19507545b311786f0bce1a40b265283d5f45ef5ae68c53be4"
    })
    void keepsTheBytesOfAReleasedScript(String file, String sha256) throws NoSuchAlgorithmException {
        byte[] script = Schema.script(file).getBytes(StandardCharsets.UTF_8);
        byte[] digest = MessageDigest.getInstance("SHA-256").digest(script);

        assertThat(HexFormat.of().formatHex(digest)).isEqualTo(sha256);
    }
}
