/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.transport.CallTracer;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.Level;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TracerTest {
    private static final String PUT = KvMethods.PUT.name();
    private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
    private static final String SAMPLED = "00-" + TRACE + "-00f067aa0ba902b7-01";

    private final Queue<SubstituteLoggingEvent> log = new ConcurrentLinkedQueue<>();
    private final Queue<SpanData> exported = new ConcurrentLinkedQueue<>();
    private CompletableFuture<Void> answer = CompletableFuture.completedFuture(null);
    private long nowNanos;
    private final Backlog backlog = new Backlog(
            "collector:1", new EventRecordingLogger(new SubstituteLogger("", log, false), log), () -> nowNanos);

    private CallTracer open(int samplesPerMillion, CountDownLatch shutDown) {
        SpanExporter collector = new SpanExporter() {
            @Override
            public CompletableResultCode export(Collection<SpanData> spans) {
                answer.join();
                exported.addAll(spans);
                backlog.exported(spans.size(), 0, "");
                return flush();
            }

            @Override
            public CompletableResultCode flush() {
                return CompletableResultCode.ofSuccess();
            }

            @Override
            public CompletableResultCode shutdown() {
                shutDown.countDown();
                return flush();
            }
        };
        InetSocketAddress unused = InetSocketAddress.createUnresolved("collector", 1);
        return new OtlpTracer(new CallTracer.Settings(unused, "etcd", "", samplesPerMillion), collector, backlog);
    }

    private interface Calls {
        void make(CallTracer tracer);
    }

    /** Returns all spans of some calls, however long their export takes. */
    private List<SpanData> spansOf(int samplesPerMillion, Calls calls) throws InterruptedException {
        CountDownLatch shutDown = new CountDownLatch(1);
        CallTracer tracer = open(samplesPerMillion, shutDown);
        calls.make(tracer);
        tracer.close();
        answer.complete(null);
        shutDown.await();
        return List.copyOf(exported);
    }

    private static CallTracer.Span start(CallTracer tracer, String method) {
        return Objects.requireNonNull(tracer.start(method, name -> null, null));
    }

    private static long droppedIn(SubstituteLoggingEvent line) {
        return Pattern.compile("dropped-spans=(\\d+)")
                .matcher(line.getMessage())
                .results()
                .mapToLong(count -> Long.parseLong(count.group(1)))
                .sum();
    }

    @Test
    @Tag("slow")
    void neitherWaitsForACollectorThatHangsNorKeepsMoreThanItsLimit() throws InterruptedException {
        answer = new CompletableFuture<>();
        List<SpanData> spans = spansOf(CallTracer.MILLION, tracer -> {
            for (int i = 0; i < 3 * Backlog.SPANS_MAX; i++) {
                start(tracer, PUT).end(StatusCode.OK, "");
            }
        });
        assertThat(spans).hasSize(Backlog.SPANS_MAX);
        assertThat(droppedIn(log.element())).isEqualTo(3 * Backlog.SPANS_MAX);
    }

    static LongStream seeds() {
        return TestSeed.range(5);
    }

    /** Each span arrives or is counted in the log. Lines are rare, and after a loss the last one is a warning. */
    @ParameterizedTest
    @MethodSource("seeds")
    void accountsForEverySpanInFewLines(long seed) {
        Random random = new Random(seed);
        long undelivered = 0;
        long uncounted = 0;
        long recoveredNanos = -Backlog.PAUSE_NANOS;
        boolean warned = false;
        int waiting = 0;
        int overflow = 0;
        try (SdkTracerProvider sdk = SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()))
                .build()) {
            for (int step = 0; step < 300; step++) {
                for (int left = 1 + random.nextInt(random.nextInt(30) == 0 ? 6000 : 100); left > 0; left--) {
                    Span span = sdk.get("test").spanBuilder("call").startSpan();
                    backlog.end(span);
                    undelivered++;
                    waiting += span.isRecording() ? 0 : 1;
                    overflow += span.isRecording() ? 1 : 0;
                }
                assertThat(waiting).isBetween(1, Backlog.SPANS_MAX);
                int batch = Math.min(waiting, 512);
                int rejected = random.nextInt(5) == 0 ? 1 + random.nextInt(batch) : 0;
                nowNanos += random.nextLong(Backlog.PAUSE_NANOS / 4);
                backlog.exported(batch, rejected, "refused");
                waiting -= batch;
                undelivered -= batch - rejected;
                uncounted += overflow + rejected;

                if (!warned && uncounted > 0) {
                    SubstituteLoggingEvent warning = log.remove();
                    assertThat(warning.getLevel()).isEqualTo(Level.WARN);
                    assertThat(warning.getMessage())
                            .contains(rejected > 0 ? "error=refused" : "error=spans arise faster");
                    warned = true;
                } else if (warned && rejected + overflow == 0 && nowNanos - recoveredNanos >= Backlog.PAUSE_NANOS) {
                    assertThat(droppedIn(log.remove())).isEqualTo(uncounted);
                    undelivered -= uncounted;
                    uncounted = 0;
                    warned = false;
                    recoveredNanos = nowNanos;
                }
                overflow = 0;
                assertThat(log).isEmpty();
            }
        }
        backlog.close();
        assertThat(log.stream().mapToLong(TracerTest::droppedIn).sum()).isEqualTo(undelivered);
    }

    @Test
    void namesTheErrorOfARefusedPut() throws InterruptedException {
        List<SpanData> spans = spansOf(CallTracer.MILLION, tracer -> {
            CallTracer.Span span = start(tracer, PUT);
            span.received(Bytes.EMPTY);
            span.end(StatusCode.INVALID_ARGUMENT, "no key");
        });
        assertThat(spans.get(0).getEvents()).singleElement().asString().contains("exception.message=\"no key\"");
    }

    @Test
    void samplesTheGivenShareOfCallsWithoutAParent() throws InterruptedException {
        spansOf(250_000, tracer -> {
            long sampled = IntStream.range(0, 20_000)
                    .filter(each -> tracer.start(PUT, name -> null, null) != null)
                    .count();
            assertThat(sampled).isBetween(4400L, 5600L); // ten standard deviations
        });
    }

    @Test
    void ignoresHeadersThatAreMalformedRepeatedOrTooLong() throws InterruptedException {
        List<List<String>> invalid = List.of(
                List.of(""),
                List.of(SAMPLED.substring(1)),
                List.of(SAMPLED + "-more"),
                List.of(SAMPLED.replace(TRACE, "0".repeat(32))),
                List.of(SAMPLED.replace('b', 'B')),
                List.of(SAMPLED.replace('b', '\u20ac')),
                List.of(SAMPLED.replaceFirst("00", "ff")),
                List.of(SAMPLED.replaceFirst("01$", "\u20acx")),
                List.of(SAMPLED, SAMPLED));
        List<String> state = IntStream.range(0, 30)
                .mapToObj(key -> "k" + key + "=" + "v".repeat(200))
                .toList();
        List<SpanData> spans = spansOf(0, tracer -> {
            assertThat(invalid).allMatch(values -> tracer.start(PUT, Map.of("traceparent", values)::get, null) == null);
            Map<String, List<String>> headers = Map.of("traceparent", List.of(SAMPLED), "tracestate", state);
            Objects.requireNonNull(tracer.start(PUT, headers::get, null)).end(StatusCode.OK, "");
        });
        assertThat(spans).singleElement().satisfies(span -> {
            assertThat(span.getTraceId()).isEqualTo(TRACE);
            assertThat(span.getSpanContext().getTraceState().isEmpty()).isTrue();
        });
    }

    @Test
    void givesOneSmallSpanForEachCallWhateverItsRequestsAre() throws InterruptedException {
        Bytes key = Bytes.utf8("\u00e4".repeat(2000));
        List<String> methods = List.of(PUT, KvMethods.RANGE.name(), WatchMethods.WATCH.name());
        List<Bytes> requests = List.of(
                KvMethods.PUT.request().encode(new PutRequest(key, Bytes.EMPTY, 0, false, false, false)),
                KvMethods.RANGE.request().encode(RangeRequest.of(new KeyRange(key, key))),
                WatchMethods.WATCH.request().encode(WatchCreateRequest.of(new KeyRange(key, key))),
                Bytes.EMPTY);
        Random random = TestSeed.random();
        List<SpanData> spans = spansOf(CallTracer.MILLION, tracer -> {
            for (int call = 0; call < 1000; call++) {
                CallTracer.Span span = start(tracer, methods.get(random.nextInt(methods.size())));
                for (int i = 0; i < 2; i++) {
                    byte[] request =
                            requests.get(random.nextInt(requests.size())).toArray();
                    if (request.length > 0 && random.nextBoolean()) {
                        request[random.nextInt(8)] = (byte) random.nextInt();
                    }
                    span.received(Bytes.wrap(request));
                }
                span.end(StatusCode.INTERNAL, "x".repeat(5000));
                span.received(requests.get(2));
                span.end(StatusCode.OK, "");
            }
        });
        assertThat(spans).filteredOn(span -> methods.contains(span.getName())).hasSize(1000);
        assertThat(spans.stream().map(SpanData::getName).distinct()).contains("put", "range", "watch");
        assertThat(spans)
                .allMatch(span -> (span.getAttributes() + span.getStatus().getDescription()).length() < 1000);
        log.clear();
        backlog.close();
        assertThat(log).as("spans that count as waiting").isEmpty();
    }
}
