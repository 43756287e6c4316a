/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.LosslessUtf8;
import dev.quorate.api.mutation.Mutations;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class TargetTest {
    private final Mutations mutations = new Mutations(IllegalArgumentException.class, TargetTest::parse);

    /** A redirect must stay on this host, be a valid header, and not lead to another one. */
    private static void parse(String uri) {
        Target target = Target.of(uri);
        target.query().values("a");
        String redirect = target.redirect();
        if (redirect != null) {
            assertThat(redirect).matches("/(?!/)[!$-;=?-Z_a-z~]*");
            String second = Target.of(redirect).redirect(); // dots that were encoded
            assertThat(second == null ? null : Target.of(second).redirect()).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "/v2/keys/a%2Fb%20c+d, /v2/keys/a/b c+d",
        "/v2/keys%2fa, /v2/keys/a",
        "/v2/keys/%2Fa, /v2/keys/a",
        "/v2/keys/a%252Fb, /v2/keys/a%2Fb",
        "/v2/keys/\303\251%C3%A9, /v2/keys/\303\251\303\251",
        "/v2/keys/\377%FE, /v2/keys/\377\376",
        "/livez%2Fa, /livez%2Fa"
    })
    void decodesThePathAsBytes(String uri, String path) {
        Target target = Target.of(uri);

        assertThat(LosslessUtf8.encode(target.path())).isEqualTo(Bytes.wrap(Mutations.bytes(path)));
        assertThat(target.redirect()).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "/\\x/., /%5Cx",
        "//\303\251%0d%0a#?\303\251=%z, /%C3%A9%0d%0a%23?%C3%A9=%z",
        "/v2/keys/a%2F..%2Fb%3F%25%0A?x, /v2/keys/b%3F%25%0A?x",
        "/v2/%2E%2E/%2F%5Cx, /%5Cx"
    })
    void escapesTheTargetOfARedirect(String uri, String location) {
        assertThat(Objects.requireNonNull(Target.of(uri).redirect())).isEqualTo(location);
    }

    @ParameterizedTest
    @ValueSource(strings = {"//a\001", "//a\177", "/health?a=\001", "/\u20ac"})
    void refusesControlCharactersAndCharactersThatAreNotBytes(String uri) {
        assertThatIllegalArgumentException().isThrownBy(() -> Target.of(uri));
    }

    @Test
    void quotesAnInvalidEscapeAsGoDoes() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Target.of("/%\302\240"))
                .withMessageEndingWith("invalid URL escape \"%\\u00a0\"");
    }

    @Test
    void throwsOnlyItsOwnExceptionForMutations() {
        mutations.checkMutationsOf(
                "/v2/keys/a%2Fb/%2e%2E/%C3%A9?a=1&b=%20+", "http://host:1//livez/../health?a&a=2", "/v3/./kv/put/");
    }

    @ParameterizedTest
    @CsvSource({"/, a/", "/, /", "/v2/, %2F", "/v2/, a/%2E%2E/", "/v2/, \377", "//, \\", "/?, a&", "http://, a"})
    @Tag("slow")
    void parsesTheLongestTargetInProportionToItsSize(String start, String unit) {
        assertThat(mutations.checkLargest(1 << 20, start, unit, "a")).isTrue();
    }
}
