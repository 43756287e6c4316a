/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.env.StandardEnvironment;

class ConfigTextTest {
    private static Map<String, String> read(String key, byte[] bytes) {
        Map<String, String> properties = new HashMap<>();
        for (var document : ConfigText.documents("source", key, bytes, new StandardEnvironment())) {
            for (String name : document.getPropertyNames()) {
                properties.put(name, String.valueOf(document.getProperty(name)));
            }
        }
        return properties;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.yml        | größe: 1~b: 日本😀~---~größe: 2~
            A.YAML       | ---~größe: 2~b: "日本😀"~...
            a.properties | größe=1~\tb\t=\t\\日\\u672c😀~#---~größe=2~
            """)
    void readsDocumentsAsEditorsSaveThem(String key, String lines) {
        for (String end : List.of("\n", "\r\n")) {
            String text = lines.replace("~", end);
            assertThat(List.of(text.getBytes(UTF_8), ("\uFEFF" + text).getBytes(UTF_8)))
                    .allSatisfy(bytes -> assertThat(read(key, bytes)).isEqualTo(Map.of("größe", "2", "b", "日本😀")));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.yml        | a:~\tb: secret                | at line 2, column 1; write spaces
            a.yml        | a: 1~a: secret                | at line 2
            a.yml        | a: &secret [*secret]          | not a valid YAML
            a.yml        | a=secret                      | of the form
            a.yml        | a: !!java.io.File secret      | not a valid YAML
            a.properties | a=secret\\u12                 | not a valid properties
            a.yml        | a: secret ä                   | UTF-8
            a.properties | a=secret ä                    | UTF-8
            a.properties | spring.profiles.active=secret | sets spring.profiles.active
            """)
    void namesTheFaultButNotTheValue(String key, String lines, String fault) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read(key, lines.replace('~', '\n').getBytes(ISO_8859_1)))
                .withMessageContaining(fault)
                .withMessageNotContaining("secret")
                .withNoCause();
    }

    @Test
    void readsUtf16OnlyInYamlWithAByteOrderMark() {
        byte[] marked = "\uFEFFdocument: ä".getBytes(UTF_16LE);
        assertThat(read("a.yml", marked)).isEqualTo(Map.of("document", "ä"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read("a.yml", "a: b".getBytes(UTF_16LE)))
                .withMessageContaining("UTF-8");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read("a.properties", marked))
                .withMessageContaining("UTF-8");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ConfigText.value("a", marked))
                .withMessageContaining("UTF-8");
    }

    @Test
    void removesTheLineBreakOnlyFromASingleLine() {
        assertThat(List.of("a \n", "\uFEFFa\r\n", "a\nb\n", ""))
                .map(text -> ConfigText.value("name", text.getBytes(UTF_8)))
                .containsExactly("a ", "a", "a\nb\n", "");
    }
}
