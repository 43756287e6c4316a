/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecretFlagsTest {
    @ParameterizedTest
    @CsvSource({
        "--backup-url, s3://bucket/prefix, s3://bucket/prefix",
        "--backup-url, s3://user:se/cr?et@bucket, ***",
        "-initial-snapshot, s3://bucket/prefix?region=r&secret=s, s3://bucket/prefix?***",
        "--backup-key-file, AGE-SECRET-KEY-1ABC, ***",
        "--backup-key-file, /etc/backup.key, /etc/backup.key",
        "--initial-cluster-token, token, ***",
        "--database-url, host=db password=secret, ***",
        "--name, jdbc:postgresql://db?password=secret, jdbc:postgresql:***",
        "--name, a@b?c, a@b?c"
    })
    void hidesSecretsInBothFormsOfAFlag(String flag, String value, String shown) {
        assertThat(SecretFlags.redact(List.of(flag, value, flag + "=" + value)))
                .containsExactly(flag, shown, flag + "=" + shown);
    }
}
