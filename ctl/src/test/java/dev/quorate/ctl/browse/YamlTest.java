/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.ctl.io.Output;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class YamlTest {
    private static final String[] PARTS = {
        " ",
        "\n",
        "\r",
        "\t",
        "a",
        "#",
        ":",
        "- ",
        "'",
        "\"",
        "\\",
        "\0",
        "\u0085",
        "\u2028",
        "\uFEFF",
        "\uD83D\uDE00",
        "é",
        "---\n",
        "%"
    };

    private static String write(List<Map<String, Bytes>> entries) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Output out = new Output(bytes);
        try (YamlWriter yaml = new YamlWriter(out)) {
            entries.forEach(each -> yaml.write(new KeyValue(
                    each.getOrDefault("key", Bytes.EMPTY), 1, 1, 1, each.getOrDefault("value", Bytes.EMPTY), 0)));
        }
        out.flush();
        return bytes.toString(StandardCharsets.UTF_8);
    }

    private static List<Map<String, Bytes>> read(String yaml) {
        return ImportInputTest.read(yaml.getBytes(StandardCharsets.UTF_8), true).stream()
                .map(put -> Map.of("key", put.key(), "value", put.value()))
                .toList();
    }

    private static Map<String, Bytes> entry(String key, String value) {
        return Map.of("key", Bytes.utf8(key), "value", Bytes.utf8(value));
    }

    @Test
    void writesAListThatPeopleCanRead() {
        assertThat(write(List.of(
                        entry("greeting", "hello"),
                        entry("lines", "one: 1\ntwo\n"),
                        Map.of("key", Bytes.utf8("number"), "value", Bytes.wrap(new byte[] {0, (byte) 200})))))
                .isEqualTo("""
                    - key: 'greeting'
                      value: 'hello'
                    - key: 'lines'
                      value: |
                        one: 1
                        two
                    - key: 'number'
                      value: !!binary 'AMg='
                    """);
        assertThat(read(write(List.of()))).isEmpty();
    }

    @Test
    void readsWhatItHasWritten() {
        long seed = TestSeed.VALUE;
        Random random = new Random(seed);
        List<Map<String, Bytes>> entries = new ArrayList<>();
        for (int i = 0; i < 2000; i++) {
            StringBuilder text = new StringBuilder();
            for (int length = random.nextInt(8); length > 0; length--) {
                text.append(PARTS[random.nextInt(PARTS.length)]);
            }
            byte[] bytes = new byte[1 + random.nextInt(100)];
            random.nextBytes(bytes);
            entries.add(Map.of("key", Bytes.wrap(bytes), "value", Bytes.utf8(text.toString())));
        }
        assertThat(read(write(entries))).as("seed %d", seed).isEqualTo(entries);
    }

    @Test
    void readsEachCharacterThatItHasWritten() {
        List<Map<String, Bytes>> entries = new ArrayList<>();
        for (int start = 0; start < 0x10100; start += start < 0x100 ? 1 : 0x40) {
            StringBuilder text = new StringBuilder();
            for (int i = start; i < start + (start < 0x100 ? 1 : 0x40); i++) {
                text.appendCodePoint(i);
            }
            entries.add(entry(text.toString(), text + "\n" + text));
        }
        assertThat(read(write(entries))).isEqualTo(entries);
    }

    @Test
    void readsPairsOfSurrogatesAtEachPositionOfABuffer() {
        String letters = "\uD840\uDC00".repeat(40_000);
        for (String key : List.of("a", "ab")) {
            assertThat(read(write(List.of(entry(key, letters))))).isEqualTo(List.of(entry(key, letters)));
        }
    }

    @Test
    void readsListsAndDocuments() {
        assertThat(read("key: a\n"
                        + "value: 5\n"
                        + "---\n"
                        + "- {key: b, value: no}\n"
                        + "- key: !!binary |\n"
                        + "    Yw\n"
                        + "    ==\n"
                        + "  value:\n"
                        + "---\n"))
                .containsExactly(entry("a", "5"), entry("b", "no"), entry("c", ""));
    }

    @Test
    void namesTheLineOfAnError() {
        assertThatThrownBy(() -> read("- {key: a, value: b}\n- text")).hasMessage("line 2: expected a list of maps");
        assertThatThrownBy(() -> read("- key: a\n  value: [1]")).hasMessageStartingWith("line 2: expected a text");
        assertThatThrownBy(() -> read("- key: a\n  key: b")).hasMessage("line 2: the field \"key\" appears twice");
        assertThatThrownBy(() -> read("- key: !!binary '%'\n  value: \"a")).hasMessageStartingWith("line ");
        assertThatThrownBy(() -> read("- key: \"\\U99999999\"")).hasMessageContaining("beyond Unicode");
        assertThatThrownBy(() -> read("- key:\u00a0a")).hasMessageContaining("no-break spaces");
        assertThatThrownBy(() -> read("- key: \"a")).hasMessageStartingWith("line 1: ");
    }
}
