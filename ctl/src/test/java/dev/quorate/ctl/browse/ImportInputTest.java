/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.mutation.Mutations;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The files that {@code import} accepts, and its messages for other files. */
@Timeout(60)
class ImportInputTest {
    private static final String LINES = """
        {"key":"a","value":"café \\ud83d\\ude00 \\"\\\\"}
        {"key_base64":"Yg==","value":"1\\n2\\n"}
        """;
    private static final String ARRAY = """
        [
          {
            "key": "a",
            "value": "café \ud83d\ude00 \\"\\\\"
          },
          {
            "value": "1\\n2\\n",
            "key": "b"
          }
        ]
        """;
    private static final String YAML = """
        - key: 'a'
          value: "café \\U0001f600 \\"\\\\"
        - value: |
            1
            2
          key: !!binary 'Yg=='
        """;
    private static final List<PutRequest> EXPECTED = List.of(put("a", "café \ud83d\ude00 \"\\"), put("b", "1\n2\n"));

    private static PutRequest put(String key, String value) {
        return PutRequest.of(Bytes.utf8(key), Bytes.utf8(value));
    }

    static List<PutRequest> read(byte[] file, boolean yaml) {
        return read(new ByteArrayInputStream(file), yaml);
    }

    private static List<PutRequest> read(InputStream file, boolean yaml) {
        List<PutRequest> puts = new ArrayList<>();
        try {
            EntryText text = new EntryText(file, 1 << 16);
            if (yaml) {
                YamlReader.read(text, entry -> puts.add(entry.toPut()));
            } else {
                JsonReader.read(text, entry -> puts.add(entry.toPut()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
        return puts;
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void readsEachLayoutWithEachLineEnd(String encoding) {
        String objects = ARRAY.replaceAll("(?m)^[\\[\\]]\n|(?<=}),", "");
        for (String file : List.of(LINES, ARRAY, objects, YAML)) {
            for (String end : List.of("\n", "\r\n", "\r")) {
                String ended = file.replace("\n", end);
                String mark = encoding.equals("UTF-8") ? "" : "\ufeff";
                for (String text : List.of(mark + ended, mark + ended.stripTrailing(), "\ufeff" + ended)) {
                    assertThat(read(text.getBytes(Charset.forName(encoding)), file.equals(YAML)))
                            .as(text)
                            .isEqualTo(EXPECTED);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void namesAnEncodingThatItDoesNotRead(boolean yaml) {
        String entry = yaml ? "- {key: a, value: %s}\n" : "{\"key\":\"a\",\"value\":\"%s\"}\n";
        String file = entry.replace("%s", "x").repeat(1000) + entry.replace("%s", "café");
        assertThatThrownBy(() -> read(file.getBytes(ISO_8859_1), yaml))
                .hasMessageMatching("line (99[89]|100[01]): .* not valid UTF-8; save the text as UTF-8");
        assertThatThrownBy(() -> read(file.getBytes(Charset.forName("UTF-16LE")), yaml))
                .hasMessageContainingAll("line 1: ", "as UTF-8");
    }

    @Test
    void readsConcatenatedFilesAndTabs() {
        String file = "\ufeff" + ARRAY + "\ufeff{\"key\":\"c\",\"value\":\"1\t2\"}";
        assertThat(read(file.getBytes(UTF_8), false))
                .containsExactly(EXPECTED.get(0), EXPECTED.get(1), put("c", "1\t2"));
    }

    /** Each input is the second line of a file. The sign ¶ is a line end. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        {"key":"a","Value":"1"}                      | unknown field "Value"
        {"action":"get","node":{"dir":true}}         | run "quoratectl migrate"
        {"key":"/a","value":"1","modifiedIndex":4}   | run "quoratectl migrate"
        {"key":"a"}                                  | "value" is missing
        {"value":"1"}                                | "key" is missing
        {"key":"","value":"1"}                       | "key" is empty
        {"key":"a","value":"1","value":"2"}          | "value" appears twice
        {"key":"a","key_base64":"Yg==","value":"1"}  | "key" appears twice
        {"key":"a","value":1}                        | must be a string
        {"key":"a","value":null}                     | must be a string
        {"key":"a","value_base64":"%"}               | malformed Base64
        {"key":"a","value":"\\ud800"}                | half a surrogate pair
        {"key":"a","value":"1¶2"}                    | a quote is not closed
        {"key":"a","value":"1                        | cut short
        [{"key":"a","value":"1"},                    | cut short
        {"key":"a","value":"1"} x                    | malformed JSON
        [["a","1"]]                                  | expected an object
        {"error": "the export is incomplete"         | export the keys again
        - {key: a, valeu: 1}                         | unknown field "valeu"
        - key: a                                     | "value" is missing
        - {key: a, value: !!binary 'Y%g=='}          | malformed Base64
        - {key: a, value: !binary 'Yg=='}            | unknown tag
        - {key: a, value: '\u0001'}                  | as this escape
        -                                            | expected a list of maps
        """)
    void namesLineAndCause(String line, String cause) {
        String file = (line.startsWith("-") ? "- {key: z, value: z}\n" : "{\"key\":\"z\",\"value\":\"z\"}\n") + line;
        assertThatThrownBy(() -> read(file.replace('¶', '\n').getBytes(ISO_8859_1), line.startsWith("-")))
                .hasMessageStartingWith("line 2: ")
                .hasMessageContaining(cause);
    }

    @Test
    void refusesEachCutOfAnArrayAndOtherCutsInsideALine() {
        String block = "- key: 'a'\n  value: 'one'\n- key: 'b'\n  value: |\n    one\n    two\n";
        for (String file : List.of(ARRAY, LINES, block)) {
            byte[] bytes = file.getBytes(UTF_8);
            for (int length = 1; length < bytes.length - 1; length++) {
                byte[] cut = Arrays.copyOf(bytes, length);
                if (file.equals(ARRAY) || (bytes[length] != '\n' && bytes[length - 1] != '\n')) {
                    assertThatThrownBy(() -> read(cut, file.equals(block)), "%s", new String(cut, UTF_8))
                            .hasMessageStartingWith("line ");
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"key\":\"", "- key: '", "- key: ", "[", "- "})
    void refusesAnEndlessEntry(String start) {
        InputStream endless = new InputStream() {
            private int at;

            @Override
            public int read() {
                return start.length() > 2 ? 'x' : start.charAt(at++ % start.length());
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                for (int i = 0; i < length; i++) {
                    target[offset + i] = (byte) read();
                }
                return length;
            }
        };
        InputStream file = new SequenceInputStream(new ByteArrayInputStream(start.getBytes(UTF_8)), endless);
        assertThatThrownBy(() -> read(file, start.startsWith("-"))).isInstanceOf(InputException.class);
    }

    @Test
    void keepsTheOrderOfBatchesBeyondTheMemoryLimit(@TempDir Path folder) throws IOException {
        List<List<PutRequest>> added = new ArrayList<>();
        List<List<PutRequest>> read = new ArrayList<>();
        try (Batches batches = new Batches(folder, 2000)) {
            for (int i = 0; i < 20; i++) {
                added.add(List.of(put("a" + i, "v".repeat(i % 4 * 300)), put("b", "")));
                batches.add(added.get(i));
            }
            batches.forEach(read::add);
        }
        assertThat(read).isEqualTo(added);
        assertThat(folder).isEmptyDirectory();
    }

    private static Mutations mutations(boolean yaml) {
        return new Mutations(IOException.class, file -> {
            try {
                read(Mutations.bytes(file), yaml);
            } catch (RuntimeException e) {
                assertThat(e instanceof UncheckedIOException ? e.getCause() : e)
                        .isInstanceOf(InputException.class)
                        .hasMessageMatching("(?s)line [1-9][0-9]*: .+");
                throw new IOException(e);
            }
        });
    }

    private static String[] encoded(String... files) {
        return Stream.of(files)
                .flatMap(file -> Stream.of(UTF_8, UTF_16).map(file::getBytes))
                .map(Mutations::input)
                .toArray(String[]::new);
    }

    @Test
    void readsOrRefusesMutatedJson() {
        mutations(false).checkMutationsOf(encoded(LINES, ARRAY));
    }

    @Test
    void readsOrRefusesMutatedYaml() {
        mutations(true).checkMutationsOf(encoded(YAML));
    }
}
