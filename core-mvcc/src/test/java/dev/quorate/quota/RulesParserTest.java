/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.problem.QuotaReport.Rule;
import dev.quorate.api.problem.QuotaReport.Usage;
import dev.quorate.api.seed.TestSeed;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RulesParserTest {
    private static final String FILE = """
            # größe
            reject prefix     /app/      keys=10000 bytes=100MiB # both
            warn   each-child /registry/ bytes=1GiB

            reject prefix \\x00\\xff$\\x5cx41 keys=0
            end""";

    static QuotaRules parse(String text) {
        return RulesParser.parse(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void readsRulesWithAnyLineEndsAndAByteOrderMark() {
        Bytes binary = Bytes.wrap(new byte[] {0, -1, '$', '\\', 'x', '4', '1'});
        for (String text : List.of(FILE, "\ufeff" + FILE.replace("\n", "\r\n"), FILE.replace(' ', '\t') + "\n\n")) {
            assertThat(parse(text).all())
                    .containsExactly(
                            new Rule(2, true, false, Bytes.utf8("/app/"), 10_000, 100 << 20),
                            new Rule(3, false, true, Bytes.utf8("/registry/"), -1, 1 << 30),
                            new Rule(5, true, false, binary, 0, -1));
        }
        assertThat(new Usage(parse(FILE).all().get(2), binary, 0, 0, false).text())
                .isEqualTo("\\x00\\xff$\\x5cx41");
    }

    /** Files of rules are stored data, and the latest release has read such comments. */
    @Test
    void ignoresTheEncodingOfAComment() {
        assertThat(RulesParser.parse("# café\nend\n".getBytes(StandardCharsets.ISO_8859_1)))
                .usingRecursiveComparison()
                .isEqualTo(RulesParser.parse("end\n".getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void rejectsEachTruncatedFile() {
        for (int length = 0; length < FILE.length(); length++) {
            String part = FILE.substring(0, length);
            assertThatThrownBy(() -> parse(part)).hasMessageStartingWith("line ");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "reject prefix /a/",
                "deny prefix /a/ keys=1",
                "reject /a/ keys=1 bytes=1B",
                "reject prefix keys=1 bytes=1B",
                "reject prefix /a/* keys=1",
                "reject prefix \"/a/\" keys=1",
                "reject prefix /a\\b keys=1",
                "reject prefix /a/\u00a0 keys=1",
                "reject prefix /é/ keys=1",
                "reject each-child /a keys=1",
                "reject prefix /a/ keys=1,000",
                "reject prefix /a/ keys=1 000",
                "reject prefix /a/ keys=1.000",
                "reject prefix /a/ keys=010",
                "reject prefix /a/ keys=-1",
                "reject prefix /a/ keys=1KiB",
                "reject prefix /a/ keys=1 keys=2",
                "reject prefix /a/ bytes=100",
                "reject prefix /a/ bytes=1MB",
                "reject prefix /a/ bytes=99999999999TiB",
                "warn prefix /b/ bytes=1B"
            })
    void rejectsARuleWithItsLine(String rule) {
        assertThatThrownBy(() -> parse("warn prefix /b/ keys=1\n" + rule + "\nend\n"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("line 2: ");
    }

    @Test
    void rejectsARuleAfterTheEnd() {
        assertThatThrownBy(() -> parse("end\nwarn prefix /b/ keys=1")).hasMessageStartingWith("line 2: ");
    }

    @Test
    void throwsOnlyItsOwnExceptionForMutations() {
        Random random = new Random(TestSeed.VALUE);
        for (int i = 0; i < 2000; i++) {
            byte[] content = FILE.getBytes(StandardCharsets.UTF_8);
            content[random.nextInt(content.length)] = (byte) random.nextInt(256);
            try {
                assertThat(RulesParser.parse(content).all()).hasSizeBetween(2, 3);
            } catch (IllegalArgumentException e) {
                assertThat(e).as("seed %d", TestSeed.VALUE).hasMessageStartingWith("line ");
            }
        }
    }

    @Test
    void fingerprintsOnlyTheMeaning() {
        String one =
                parse("warn prefix a bytes=1KiB\nwarn prefix b keys=1\nend").fingerprint();
        assertThat(parse("#\nwarn prefix b keys=1\nwarn prefix a bytes=1024B\nend")
                        .fingerprint())
                .isEqualTo(one);
        assertThat(parse("warn prefix a bytes=1KiB\nwarn prefix b keys=2\nend").fingerprint())
                .isNotEqualTo(one);
        assertThat(parse("end").fingerprint()).isEmpty();
    }

    @Test
    void replacesTheRuleForEachChildByARuleWithTheSameAction() {
        QuotaRules rules = parse("""
                reject each-child /r/ keys=1
                reject prefix /r/a/ keys=2
                warn prefix /r/b/ keys=3
                reject prefix /r keys=4
                end""");
        Map.of(
                        "/r/a/x",
                        List.of(2, 4),
                        "/r/b/x",
                        List.of(3, 1, 4),
                        "/r/c/",
                        List.of(1, 4),
                        "/r/c",
                        List.of(4),
                        "/s",
                        List.of())
                .forEach((key, lines) -> assertThat(rules.limitsOf(Bytes.utf8(key)))
                        .map(limit -> limit.rule().line())
                        .isEqualTo(lines));
    }

    @Test
    void namesTheLinesWhosePrefixHasASecondReading() {
        QuotaRules rules = parse("""
                reject prefix /app/,/web/ keys=1
                reject prefix /app/{a,b}/ keys=1
                reject prefix ^/app/ keys=1
                reject prefix ${PREFIX}/ keys=1
                reject prefix /a\\x2cb/ keys=1
                reject prefix /registry/example.com/a-b_c:d/ keys=1
                end
                """);
        assertThat(rules.ambiguousLines()).containsExactly(1, 2, 3, 4);
    }
}
