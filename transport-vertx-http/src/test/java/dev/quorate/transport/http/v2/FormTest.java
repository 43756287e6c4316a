/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Query;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class FormTest {
    private static final String FORM = "application/x-www-form-urlencoded";

    /** Body that consists of one piece. */
    private static Body body(String text) {
        return new Body() {
            private Bytes rest = Bytes.wrap(Mutations.bytes(text));

            @Override
            public CompletableFuture<Bytes> next() {
                Bytes piece = rest;
                rest = Bytes.EMPTY;
                return CompletableFuture.completedFuture(piece);
            }

            @Override
            public void close() {
                rest = Bytes.EMPTY;
            }
        };
    }

    private static Form form(String method, String type, String body, String query) {
        return Form.read(new HttpRequest(
                        method,
                        "/v2/keys/a",
                        new Query(Bytes.wrap(Mutations.bytes(query))),
                        Map.of("Content-Type", List.of(type)),
                        body(body),
                        Caller.TRUSTED,
                        new CompletableFuture<>()))
                .join();
    }

    @Test
    void keepsBytesOfValue() {
        Form form = form("PUT", FORM, "value=%FF+%2b%00&dir", "");

        assertThat(form.value("value")).contains(Bytes.wrap(new byte[] {(byte) 0xFF, ' ', '+', 0}));
        assertThat(form.value("dir")).contains(Bytes.EMPTY);
        assertThat(form.value("ttl")).isEmpty();
    }

    @Test
    void prefersBodyOverQuery() {
        String query = "value=query&dir=true";

        assertThat(form("PUT", FORM + "; charset=utf-8", "value=body", query).value("value"))
                .contains(Bytes.utf8("body"));
        assertThat(form("PUT", FORM, "value=body", query).flag("dir")).isTrue();
    }

    @Test
    void ignoresBodyOfOtherMethodsAndTypes() {
        assertThat(form("DELETE", FORM, "value=1", "").value("value")).isEmpty();
        assertThat(form("PUT", "text/plain", "value=1", "").value("value")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"value=%", "value=%4", "value=%zz", "%x=1"})
    void refusesMalformedEscapes(String body) {
        assertThatThrownBy(() -> form("PUT", FORM, body, "")).hasCauseInstanceOf(RequestException.class);
        assertThatThrownBy(() -> form("DELETE", FORM, "", body)).hasCauseInstanceOf(RequestException.class);
    }

    @Test
    void acceptsASemicolonOnlyInTheBody() {
        assertThat(form("PUT", FORM, "value=a;b", "").value("value")).contains(Bytes.utf8("a;b"));
        assertThatThrownBy(() -> form("PUT", FORM, "value=1", "prevValue=a;b"))
                .cause()
                .hasFieldOrPropertyWithValue("reason", "invalid semicolon separator in query");
    }

    @Test
    void keepsBytesOfTheQuery() {
        assertThat(form("PUT", FORM, "", "v%61lue=\303\251\377%FE+&value=second")
                        .value("value"))
                .contains(Bytes.wrap(Mutations.bytes("\303\251\377\376 ")));
    }

    @Test
    void keepsOnlyTheNamesThatAreUsed() {
        assertThat(form("PUT", FORM, "1&2=x&value=a&value=b", "3&dir"))
                .extracting("values")
                .isEqualTo(Map.of("value", Bytes.utf8("a"), "dir", Bytes.EMPTY));
    }

    private static void parse(String body, String query) throws Exception {
        try {
            KeyParameters.of(form("PUT", FORM, body, query), "PUT");
        } catch (CompletionException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        }
    }

    @Test
    void throwsOnlyItsOwnExceptionForMutations() {
        String[] valid = {"value=a+b%2F%ff&ttl=5&prevIndex=7", "dir=true&prevExist=false&ttl=", "refresh=1&ttl=9&&x"};

        Mutations.Parser bodyOrQuery =
                text -> parse(text.length() % 2 == 0 ? text : "", text.length() % 2 == 0 ? "" : text);
        new Mutations(RequestException.class, bodyOrQuery).checkMutationsOf(valid);
    }

    @ParameterizedTest
    @CsvSource({"'', a&, true", "value=, %41, true", "'', =, true", "ttl=, 9, false", "value=, %, false"})
    @Tag("slow")
    void readsTheLargestBodyInProportionToItsSize(String start, String unit, boolean valid) {
        Mutations mutations = new Mutations(RequestException.class, body -> parse(body, ""));

        assertThat(mutations.checkLargest(10 << 20, start, unit, "")).isEqualTo(valid);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-1", "%2B1", "%D9%A1", "x", "1.0", "18446744073709551616", ""})
    void refusesNumbersLikeGo(String number) {
        Form form = form("GET", FORM, "", "prevIndex=" + number);

        assertThatThrownBy(() -> form.number("prevIndex", RequestError.INDEX_NOT_A_NUMBER))
                .isInstanceOf(RequestException.class);
    }

    @Test
    void limitsNumbersToPositiveOnes() {
        Form form = form("GET", FORM, "", "waitIndex=18446744073709551615");

        assertThat(form.number("waitIndex", RequestError.INDEX_NOT_A_NUMBER)).isEqualTo(Long.MAX_VALUE);
    }
}
