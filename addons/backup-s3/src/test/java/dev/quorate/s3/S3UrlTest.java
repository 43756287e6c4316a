/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.ObjectStore;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class S3UrlTest {
    private final ObjectStore.Provider provider =
            Adapters.INSTALLED.first(ObjectStore.Provider.class).orElseThrow();

    @ParameterizedTest
    @CsvSource({
        "s3://bucket, s3://bucket",
        "s3://bucket/, s3://bucket",
        "s3://bucket//a//b/?region=eu-west-1&, s3://bucket/a/b",
        "s3://bucket/a b+c%20ü@x:y, s3://bucket/a b+c%20ü@x:y",
        "S3://bucket/a, s3://bucket/a",
        "' s3://bucket/a/? region=a & sse=AES256 ', s3://bucket/a",
    })
    void normalizesThePrefix(String url, String located) {
        try (ObjectStore store = provider.open(url)) {
            assertThat(store.locate("")).isEqualTo(located);
            assertThat(store.locate("x/y")).isEqualTo(located + "/x/y");
        }
    }

    @Test
    void decodesParameters() {
        assertThat(S3Url.parse("s3://bucket/a?endpoint=https%3A%2F%2F127.0.0.1:9000&region=auto&ca-file=C:\\a+b 5%"))
                .isEqualTo(new S3Url(
                        "bucket",
                        "a/",
                        URI.create("https://127.0.0.1:9000"),
                        "auto",
                        "C:\\a+b 5%",
                        true,
                        new S3Url.ServerEncryption(null, null)));
    }

    @Test
    void takesAHashAsAPartOfThePrefix() {
        assertThat(S3Url.parse("s3://bucket/cluster#1?endpoint=http://127.0.0.1:9000")
                        .prefix())
                .isEqualTo("cluster#1/");
    }

    @ParameterizedTest
    @CsvSource({
        "https://id:HIDDEN@bucket/a, must have the form s3://",
        "s3://id:HIDDEN@bucket/a, must not contain credentials",
        "s3://id:HIDDEN/HIDDEN@bucket/a, must not contain credentials",
        "s3://bucket?endpoint=http://id:HIDDEN/1@127.0.0.1, must not contain credentials",
        "s3://bucket?secret-key=HIDDEN, unknown parameter \"secret-key\"",
        "s3://bucket?HIDDEN, unknown parameter;",
        "s3://bucket?region=a&region=b, region appears twice",
        "s3://bucket?region=, region has no value",
        "s3://bucket?region=HIDDEN/1, such as eu-west-1",
        "s3://bucket?endpoint=127.0.0.1:9000, must have the form https://",
        "s3://bucket?endpoint=localhost:9000, must have the form https://",
        "s3://bucket?endpoint=http://127.0.0.1:99999, must have the form https://",
        "s3://bucket?endpoint=http://127.0.0.1?region=HIDDEN, must have the form https://",
        "s3://bucket/a&region=HIDDEN, must follow a \"?\"",
        "s3://bucket/a/../b, the prefix contains",
        "s3://, bucket name",
        "s3://bucket/a#timelins=HIDDEN, except for #timelines=",
        "s3://bucket?region=a#HIDDEN, such as eu-west-1",
        "\"s3://bucket/a\", remove the quotes",
        "s3://bucket/a\", a space or a quote",
        "s3://bucket/a ?region=a, a space or a quote",
        "https://bucket.s3.eu-west-1.amazonaws.com/a, as s3://BUCKET/PREFIX?region=REGION",
        "s3://bucket.s3.amazonaws.com/a, bucket name alone",
        "s3://bucket/a&sse=AES256, must follow a \"?\"",
        "s3://bucket?sse=HIDDEN, sse must be AES256",
        "s3://bucket?sse=AES256&sse-kms-key-id=HIDDEN, needs sse=aws:kms",
        "s3://bucket?sse-kms-key-id=HIDDEN%0A, alias or ARN",
        "s3://bucket?addressing-style=HIDDEN, path or virtual",
        "s3://HIDDEN/a, bucket name",
        "s3://127.0.0.1:9000/bucket, belongs in ?endpoint=",
        "s3://bucket?ca-file=missing.pem, cannot read the CA file missing.pem: no such file",
    })
    void rejectsWithTheCauseAndWithoutTheSecret(String url, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> provider.open(url))
                .withMessageContaining(cause)
                .withMessageNotContaining("HIDDEN")
                .withNoCause();
    }

    @Test
    void rejectsACaFileWithoutCertificates(@TempDir Path folder) throws IOException {
        for (String text : List.of("", "text")) {
            Path file = Files.writeString(folder.resolve("ca.pem"), text);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> provider.open("s3://bucket?ca-file=" + file))
                    .withMessageContaining("must contain certificates");
        }
    }

    @Test
    void takesAndChecksTheEndpointOfTheSdk() {
        try {
            System.setProperty("aws.endpointUrlS3", "http://127.0.0.1:9000");
            assertThat(S3Url.parse("s3://bucket").endpoint()).hasPort(9000);
            for (String endpoint : List.of("http://id:HIDDEN@127.0.0.1", "127.0.0.1:HIDDEN")) {
                System.setProperty("aws.endpointUrlS3", endpoint);
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> S3Url.parse("s3://bucket"))
                        .withMessageContaining("AWS_ENDPOINT_URL")
                        .withMessageNotContaining("HIDDEN");
            }
        } finally {
            System.clearProperty("aws.endpointUrlS3");
        }
    }
}
