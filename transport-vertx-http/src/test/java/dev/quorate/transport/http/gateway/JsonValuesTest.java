/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.HttpReservation;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Splitting of a body into values, and their conversion by {@link RequestDecoder}. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class JsonValuesTest {
    /** The limit with the default of {@code --max-request-bytes}. */
    private static final int BYTES_MAX = 8 << 20;

    private static final String PARSER_WORDS = "Source|REDACTED|Feature|StreamRead|ALLOW_|internal|`";

    private static JsonValues values(Bytes text, int pieceBytes) {
        return values(text, pieceBytes, new RequestBudget(MemoryBudget.ofJvm()), Runnable::run);
    }

    private static JsonValues values(Bytes text, int pieceBytes, RequestBudget budget, Executor loop) {
        Body body = new Body() {
            private int position;

            @Override
            public CompletableFuture<Bytes> next() {
                int start = position;
                position = Math.min(text.length(), start + pieceBytes);
                return CompletableFuture.completedFuture(text.slice(start, position));
            }

            @Override
            public void close() {}
        };
        return new JsonValues(body, BYTES_MAX, budget, loop);
    }

    private static Bytes next(JsonValues values) {
        try {
            return values.next()
                    .whenComplete((value, failure) -> values.release())
                    .join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof JsonException refused ? refused : e;
        }
    }

    private static Bytes txn(String input, int pieceBytes) {
        Bytes value = next(values(Bytes.wrap(Mutations.bytes(input)), pieceBytes));
        return RequestDecoder.decode(TxnRequest.getDescriptor(), value);
    }

    @Test
    void splitsABodyIntoValues() {
        List<String> expected = List.of(
                "{\"a\":[1,{\"b\u00e9\":\"}\\\"\\ud83d\\ude00\ud83d\ude00\"},[]]}",
                "{}",
                "[true,false,null,-0,0e1,1E-2]",
                "\"x\"",
                "12",
                "-0.5e+10",
                "null",
                "7");
        Bytes text = Bytes.utf8(" %s%s \n%s%s%s %s %s %s".formatted(expected.toArray()));
        for (int bytes = 1; bytes <= text.length(); bytes++) {
            JsonValues values = values(text, bytes);
            List<String> found = new ArrayList<>();
            for (Bytes value = next(values); !value.isEmpty(); value = next(values)) {
                found.add(value.toUtf8());
            }
            assertThat(found).as("pieces of %d bytes", bytes).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "[1,]", "{x", "{\"a\":1,}", "{\"a\"1", "[01]", "[1}", "\"\\x", "\"\t\"", "{\"a", "[1"})
    void refusesInvalidValues(String text) {
        assertThatThrownBy(() -> txn("{\"unknown\":" + text + "}", 2))
                .isInstanceOf(JsonException.class)
                .hasMessageStartingWith("invalid JSON: ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"[1}", "{\"a\":1]", "]", "\"a", "{\"a\":[", "NaN", "+1", "/*", "[-Infinity]", "[\036"})
    void syntaxErrorsSayNothingOfTheParser(String value) {
        for (String text : List.of(value, "{\"unknown\":" + value, "{\"unknown\":" + value + "}")) {
            Bytes bytes = Bytes.utf8(text);
            assertThatThrownBy(() -> RequestDecoder.decode(TxnRequest.getDescriptor(), bytes))
                    .isInstanceOf(JsonException.class)
                    .message()
                    .doesNotContainPattern(PARSER_WORDS);
            assertThatThrownBy(() -> txn(text, 2))
                    .isInstanceOf(JsonException.class)
                    .message()
                    .doesNotContainPattern(PARSER_WORDS);
        }
    }

    @Test
    void syntaxErrorsKeepTheProblem() {
        assertThatThrownBy(() -> txn("{\"a\":[1}", 2))
                .hasMessage("invalid JSON: Unexpected close marker '}': expected ']'");
        assertThatThrownBy(() -> txn("[".repeat(1501), 2))
                .hasMessage("invalid JSON: Document nesting depth (1501) exceeds the maximum allowed (1500)");
    }

    /** A text that the decoder accepts as a whole gives the same, valid message in pieces of any length. */
    private static void decodeInPieces(String input) {
        Bytes whole;
        try {
            whole = RequestDecoder.decode(TxnRequest.getDescriptor(), Bytes.wrap(Mutations.bytes(input)));
        } catch (JsonException e) {
            txn(input, 3); // succeeds if only the bytes after the first value are not UTF-8
            return;
        }
        assertThatCode(() -> TxnRequest.parseFrom(whole.toArray())).doesNotThrowAnyException();
        for (int pieceBytes : new int[] {1, 7, BYTES_MAX}) {
            try {
                assertThat(txn(input, pieceBytes)).isEqualTo(whole);
            } catch (JsonException e) {
                throw new AssertionError("refused in pieces of " + pieceBytes + " bytes", e);
            }
        }
    }

    @Test
    void mutatedRequestsAreDecodedOrRefused() {
        new Mutations(JsonException.class, JsonValuesTest::decodeInPieces)
                .checkMutationsOf(
                        "{\"compare\":[{\"target\":\"MOD\",\"key\":\"YQ==\",\"mod_revision\":100e0,\"result\":1}]}",
                        "{\"success\":[{\"requestPut\":{\"key\":\"_-8\",\"lease\":\"-70.0e-1\",\"prev_kv\":true}}]}",
                        "{\"failure\":[{\"request_txn\":{\"success\":[{\"request_range\":{\"limit\":100}}]}}]}",
                        " {\"x\":[null,false,-0.5,{\"\303\251\":\"\\u00e9\\n\360\237\230\200\"}],\n\"compare\":null}");
    }

    @Test
    @Tag("slow")
    void requestsOfTheLargestSizeAreDecodedOrRefused() {
        Mutations requests = new Mutations(JsonException.class, input -> txn(input, 8 << 10));
        String compare = "{\"compare\":[{";
        assertThat(requests.checkLargest(BYTES_MAX, compare + "\"key\":\"", "AAAA", "\"}]}"))
                .isTrue();
        assertThat(requests.checkLargest(BYTES_MAX, compare + "\"key\":\"", "\\u0041\\n", "!\"}]}"))
                .isFalse();
        assertThat(requests.checkLargest(BYTES_MAX, compare + "\"version\":1", "0", "}]}"))
                .isFalse();
        assertThat(requests.checkLargest(BYTES_MAX, compare + "\"version\":\"1.", "0", "\"}]}"))
                .isTrue();
        assertThat(requests.checkLargest(BYTES_MAX, compare + "\"version\":\"1e", "9", "\"}]}"))
                .isFalse();
        assertThat(requests.checkLargest(BYTES_MAX, compare, "},{", "}]}")).isTrue();
        assertThat(requests.checkLargest(BYTES_MAX, "{\"", "n", "\":1}")).isFalse();
        assertThat(requests.checkLargest(BYTES_MAX, "{\"x\":", "[", "")).isFalse();
        assertThat(requests.checkLargest(BYTES_MAX, "", "{\"success\":[{\"request_txn\":", ""))
                .isFalse();
    }

    @Test
    void refusesValueThatHasWaitedForRoomUntilItsTimeIsUp() throws InterruptedException {
        RequestBudget budget = new RequestBudget(new MemoryBudget(256 << 20), Duration.ofMillis(1));
        HttpReservation other = budget.reservation(Runnable::run, () -> {});
        assertThat(other.resize(64 << 20)).isTrue();
        Bytes text = Bytes.wrap(Mutations.bytes("\"" + "v".repeat(1 << 20) + "\""));
        BlockingQueue<Runnable> loop = new LinkedBlockingQueue<>();
        JsonValues values = values(text, 1024, budget, loop::add);
        values.expect(text.length());
        CompletableFuture<Bytes> value = values.next();
        while (!value.isDone()) {
            loop.take().run();
        }
        assertThatThrownBy(value::join).hasMessageContaining("too many requests");
    }
}
