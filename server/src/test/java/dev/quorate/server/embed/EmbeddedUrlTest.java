/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EmbeddedUrlTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ./my data+1           | false | ./my data+1
            /a%20b/100%25%3F      | false | /a b/100%?
            ///var/lib            | false | /var/lib
            //localhost/var/lib   | false | /var/lib
            gr%C3%BC%C3%9F        | false | grüß
            C:\\My Data           | true  | C:\\My Data
            /C:/data              | true  | C:/data
            ///C:/data            | true  | C:/data
            //server/share        | true  | //server/share
            """)
    void readsPaths(String written, boolean windows, String path) {
        assertThat(EmbeddedUrl.path(written, windows)).isEqualTo(path);
    }

    @ParameterizedTest
    @CsvSource({"C:\\data,drive letter", "///C:/data,drive letter", "//data,host", "100%,%25", "%FF,%25", "//,directory"
    })
    void refusesPathsThatWouldSurprise(String written, String explanation) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> EmbeddedUrl.path(written, false))
                .withMessageContaining(explanation);
    }

    @Test
    void readsParametersThatContainUrls() {
        assertThat(EmbeddedUrl.parse("mem:?initial-cluster=a=http://a:1,b=http://b:2&name=a%26+b&")
                        .parameters())
                .isEqualTo(Map.of("initial-cluster", "a=http://a:1,b=http://b:2", "name", "a&+b"));
    }
}
