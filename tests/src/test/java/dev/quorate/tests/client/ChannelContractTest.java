/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.failureOf;
import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.client.channel.Channel;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** The behaviour of every {@link Channel} towards a server that is faulty, overloaded or behind a proxy. */
@ParameterizedClass
@EnumSource(ChannelKind.class)
@Timeout(120)
class ChannelContractTest {
    private static final Bytes REQUEST = Bytes.utf8("request");
    private static final Bytes RESPONSE = Bytes.utf8("response");
    private static final Duration SHORT = Duration.ofMillis(100);

    private final ScriptedServer server;
    private final Channel channel;

    ChannelContractTest(ChannelKind kind) throws IOException {
        server = new ScriptedServer();
        channel = kind.open(server.endpoint());
    }

    @AfterEach
    void close() throws IOException {
        channel.close();
        server.close();
    }

    private RecordedCall put(Duration limit, Bytes request) {
        return new RecordedCall(channel, KvMethods.PUT, Map.of(), limit, request);
    }

    private RecordedCall put() {
        return put(Duration.ZERO, REQUEST);
    }

    private RecordedCall watch() {
        return new RecordedCall(channel, WatchMethods.WATCH, Map.of(), Duration.ZERO, REQUEST);
    }

    /** Waits for the next stream and its first request. */
    private ScriptedServer.Stream received() {
        ScriptedServer.Stream stream = take(server.streams);
        assertThat(take(stream.requests)).isEqualTo(REQUEST);
        return stream;
    }

    private ScriptedServer.Stream servesACall() {
        RecordedCall call = put();
        ScriptedServer.Stream stream = received();
        stream.answer(RESPONSE);
        call.endsMaybeProcessed(StatusCode.OK);
        assertThat(call.responses).containsExactly(RESPONSE);
        return stream;
    }

    private static Bytes filled(int length, int value) {
        byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) value);
        return Bytes.wrap(bytes);
    }

    @Test
    void aHealthCheckIsNotTakenForTheNextCall() {
        var put = KvMethods.PUT;
        var check = new Method<>("grpc.health.v1.Health/Check", "", put.kind(), true, put.request(), put.response());
        server.onRequest(ScriptedServer.Stream::answer);
        new RecordedCall(channel, check, Map.of(), Duration.ZERO, REQUEST).endsMaybeProcessed(StatusCode.OK);
        put();
        assertThat(received().is(put)).isTrue();
    }

    @Test
    void connectsOnDemandAndOnce() {
        assertThat(channel.isConnected()).isFalse();
        get(channel.connect());
        assertThat(channel.isConnected()).isTrue();
        assertThat(servesACall().headers).doesNotContainKey("grpc-timeout");
        assertThat(server.connections).hasSize(1);
    }

    @Test
    void sendsMetadataAndTheTimeLimitAndReturnsTheStatus() {
        String token = "~".repeat(40_000); // more than two frames
        RecordedCall call =
                new RecordedCall(channel, KvMethods.PUT, Map.of("token", token), Duration.ofDays(2), REQUEST);
        ScriptedServer.Stream stream = received();
        assertThat(stream.headers)
                .containsEntry(":path", "/etcdserverpb.KV/Put")
                .containsEntry(":authority", server.endpoint())
                .containsEntry("token", token);
        assertThat(stream.headers.get("grpc-timeout")).matches("172[0-9]{3}S|4[89]H");
        stream.end(StatusCode.NOT_FOUND, "a+b 100%25");
        assertThat(get(call.end)).isEqualTo(new RecordedCall.End(StatusCode.NOT_FOUND, "a+b 100%", false));
    }

    @Test
    void reportsThatNoServerListens() throws IOException {
        server.close();
        put().endsUnprocessed(StatusCode.UNAVAILABLE);
        assertThat(failureOf(channel.connect()).code()).isEqualTo(StatusCode.UNAVAILABLE);
    }

    @Test
    void finishesTheStreamsUpToAGoAwayAndReportsLaterOnesAsUnprocessed() {
        RecordedCall early = put();
        ScriptedServer.Stream kept = received();
        RecordedCall late = put();
        received().connection.goAway(kept.id);

        late.endsUnprocessed(StatusCode.UNAVAILABLE);
        assertThat(servesACall().connection).isNotSameAs(kept.connection);
        kept.answer(RESPONSE);
        early.endsWith(StatusCode.OK);
        get(kept.connection.closed);
    }

    @Test
    void letsACallFinishOnAConnectionThatItHasGivenUp() {
        RecordedCall early = put();
        ScriptedServer.Stream kept = received();

        channel.disconnect();
        assertThat(channel.isConnected()).isFalse();
        assertThat(servesACall().connection).isNotSameAs(kept.connection);
        kept.answer(RESPONSE);
        early.endsWith(StatusCode.OK);
        get(kept.connection.closed);
    }

    @Test
    void reportsARefusedStreamAsUnprocessed() {
        RecordedCall call = put();
        received().reset(ScriptedServer.REFUSED_STREAM);
        call.endsUnprocessed(StatusCode.UNAVAILABLE);
    }

    @Test
    void neverClaimsThatOtherFailuresAreUnprocessed() {
        RecordedCall reset = put();
        received().reset(ScriptedServer.INTERNAL_ERROR);
        reset.endsMaybeProcessed(StatusCode.INTERNAL);

        RecordedCall answered = watch();
        ScriptedServer.Stream stream = received();
        stream.send(RESPONSE);
        stream.reset(ScriptedServer.REFUSED_STREAM);
        answered.endsMaybeProcessed(StatusCode.UNAVAILABLE);

        RecordedCall lost = put();
        received().connection.close();
        lost.endsMaybeProcessed(StatusCode.UNAVAILABLE);

        Conditions.await("the loss of the connection", () -> !channel.isConnected());
        RecordedCall abandoned = put();
        stream = received();
        stream.connection.goAway(stream.id);
        stream.connection.close();
        abandoned.endsMaybeProcessed(StatusCode.UNAVAILABLE);
        assertThat(server.streams).as("repeated calls").isEmpty();
    }

    @Test
    void keepsToTheLimitOfStreams() {
        server.set(ScriptedServer.STREAMS_MAX, 3);
        List<RecordedCall> calls = IntStream.range(0, 40).mapToObj(i -> put()).toList();
        List<ScriptedServer.Stream> open = new ArrayList<>(List.of(received(), received(), received()));
        put(SHORT, REQUEST).endsWith(StatusCode.DEADLINE_EXCEEDED);
        for (int i = 3; i < calls.size(); i++) {
            open.remove(0).answer(RESPONSE);
            open.add(received());
        }
        open.forEach(stream -> stream.answer(RESPONSE));

        calls.forEach(call -> call.endsWith(StatusCode.OK));
        assertThat(server.streamsPeak).hasValue(3);
    }

    @Test
    void reportsACallThatWaitsForAStreamAsUnprocessedAfterAGoAway() {
        server.set(ScriptedServer.STREAMS_MAX, 1);
        put();
        ScriptedServer.Stream stream = received();
        RecordedCall waiting = put();
        stream.connection.goAway(stream.id);
        waiting.endsUnprocessed(StatusCode.UNAVAILABLE);
    }

    @Test
    void mapsTheErrorPagesOfAProxy() {
        Map<Integer, StatusCode> codes = new TreeMap<>(Map.of(
                400,
                StatusCode.INTERNAL,
                401,
                StatusCode.UNAUTHENTICATED,
                403,
                StatusCode.PERMISSION_DENIED,
                404,
                StatusCode.UNIMPLEMENTED,
                500,
                StatusCode.UNKNOWN,
                200,
                StatusCode.UNKNOWN));
        List.of(429, 502, 503, 504).forEach(status -> codes.put(status, StatusCode.UNAVAILABLE));
        codes.forEach((status, code) -> {
            RecordedCall call = put();
            received().failInHttp(status);
            call.endsMaybeProcessed(code);
        });
    }

    @Test
    void limitsAndClosesCallsThatWaitForASilentServer() {
        server.fallSilent();
        RecordedCall unlimited = put();
        CompletableFuture<Void> connecting = channel.connect();
        put(SHORT, REQUEST).endsUnprocessed(StatusCode.DEADLINE_EXCEEDED);
        assertThat(channel.isConnected()).isFalse();

        channel.close();
        unlimited.endsUnprocessed(StatusCode.CANCELED);
        assertThat(failureOf(connecting).code()).isEqualTo(StatusCode.CANCELED);
    }

    @Test
    void limitsACallThatGetsNoWindowAndContinuesOneThatDoes() {
        server.set(ScriptedServer.INITIAL_WINDOW, 0);
        RecordedCall unlimited = put();
        ScriptedServer.Stream stream = take(server.streams);
        put(SHORT, filled(200_000, 1)).endsWith(StatusCode.DEADLINE_EXCEEDED);
        assertThat(stream.requests).isEmpty();

        stream.grant(1);
        assertThat(take(stream.requests)).isEqualTo(REQUEST);
        stream.answer(RESPONSE);
        unlimited.endsWith(StatusCode.OK);
    }

    @Test
    void limitsAndClosesCallsWhenTheServerStopsReading() {
        server.set(ScriptedServer.INITIAL_WINDOW, 1 << 30);
        servesACall().connection.stopReading();
        Bytes large = filled(ChannelKind.MESSAGE_BYTES_MAX, 1);
        List<RecordedCall> unlimited =
                IntStream.range(0, 8).mapToObj(i -> put(Duration.ZERO, large)).toList();
        put(SHORT, large).endsWith(StatusCode.DEADLINE_EXCEEDED);

        channel.close();
        unlimited.forEach(call -> call.endsWith(StatusCode.CANCELED));
    }

    @Test
    void closesAllConnectionsAndStaysClosed() {
        get(channel.connect()); // or the second call may still take the first connection for one that is opening
        RecordedCall draining = watch();
        ScriptedServer.Stream old = received();
        old.connection.goAway(old.id);
        Conditions.await("the effect of GOAWAY", () -> !channel.isConnected());
        RecordedCall current = watch();
        received();

        channel.close();
        draining.endsMaybeProcessed(StatusCode.CANCELED);
        current.endsMaybeProcessed(StatusCode.CANCELED);
        put().endsUnprocessed(StatusCode.CANCELED);
        assertThat(failureOf(channel.connect()).code()).isEqualTo(StatusCode.CANCELED);
        assertThat(server.connections).hasSize(2).allSatisfy(connection -> get(connection.closed));
    }

    @Test
    void resetsTheStreamOfACanceledCall() {
        RecordedCall call = put();
        ScriptedServer.Stream stream = received();
        call.call.cancel();
        call.endsMaybeProcessed(StatusCode.CANCELED);
        get(stream.reset);
        assertThat(servesACall().connection).isSameAs(stream.connection);
    }

    @Test
    void resetsTheStreamOfALateCall() {
        get(channel.connect());
        Conditions.await("a call that is sent before its time limit", () -> {
            put(SHORT, REQUEST).endsWith(StatusCode.DEADLINE_EXCEEDED);
            return !server.streams.isEmpty();
        });
        get(take(server.streams).reset);
    }

    @Test
    void resetsTheStreamOfATooLargeResponse() {
        RecordedCall call = put();
        ScriptedServer.Stream stream = received();
        stream.send(ChannelKind.MESSAGE_BYTES_MAX + 1, RESPONSE);
        call.endsMaybeProcessed(StatusCode.RESOURCE_EXHAUSTED);
        get(stream.reset);
    }

    @Test
    void resetsTheStreamOfASecondResponse() {
        RecordedCall call = put();
        ScriptedServer.Stream stream = received();
        stream.send(RESPONSE);
        stream.send(RESPONSE);
        call.endsMaybeProcessed(StatusCode.INTERNAL);
        get(stream.reset);
    }

    @Test
    void leavesNoStreamOpenAfterATooLargeRequestOrTheEndOfTheServer() {
        server.set(ScriptedServer.STREAMS_MAX, 1);
        Bytes tooLarge = filled(ChannelKind.MESSAGE_BYTES_MAX + 1, 1);
        put(Duration.ZERO, tooLarge).endsUnprocessed(StatusCode.RESOURCE_EXHAUSTED);

        RecordedCall refused = watch();
        ScriptedServer.Stream stream = received();
        refused.call.send(tooLarge);
        refused.endsMaybeProcessed(StatusCode.RESOURCE_EXHAUSTED);
        get(stream.reset);

        RecordedCall ended = watch();
        received().fail(EtcdError.NO_LEADER);
        ended.endsMaybeProcessed(StatusCode.UNAVAILABLE);
        servesACall();
    }

    @Test
    void keepsTheRequestsOfSeveralThreadsWhole() {
        RecordedCall call = watch();
        ScriptedServer.Stream stream = received();
        List<Bytes> requests =
                IntStream.range(0, 8).mapToObj(i -> filled(100_000, i)).toList();
        requests.forEach(request -> new Thread(() -> call.call.send(request), "sender").start());

        assertThat(requests.stream().map(sent -> take(stream.requests))).containsExactlyInAnyOrderElementsOf(requests);
    }

    @Test
    void passesOnlyTheAllowedResponsesAndTheEndLast() {
        RecordedCall call = watch();
        ScriptedServer.Stream stream = received();
        stream.send(filled(50_000, 0));
        stream.send(Bytes.EMPTY);
        stream.answer(RESPONSE);
        servesACall(); // the client has read the frames above

        assertThat(take(call.responses)).isEqualTo(filled(50_000, 0));
        assertThat(call.responses).isEmpty();
        assertThat(call.end).isNotDone();
        call.call.next();
        call.call.next();
        call.endsWith(StatusCode.OK);
        assertThat(call.responses).containsExactly(Bytes.EMPTY, RESPONSE);
    }

    @Test
    void endsACallWithUnreadResponsesWhenItIsCanceledOrClosed() {
        List<RecordedCall> calls = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            calls.add(watch());
            ScriptedServer.Stream stream = received();
            stream.send(RESPONSE);
            stream.answer(RESPONSE);
        }
        servesACall();

        calls.get(0).call.cancel();
        calls.get(0).endsWith(StatusCode.CANCELED);
        channel.close();
        calls.get(1).endsWith(StatusCode.CANCELED);
    }

    @Test
    void endsACanceledCallWithUnreadResponsesAfterItsConnectionIsGone() {
        RecordedCall call = watch();
        ScriptedServer.Stream stream = received();
        stream.send(RESPONSE);
        stream.answer(RESPONSE);
        servesACall();
        stream.connection.close();
        Conditions.await("the loss of the connection", () -> !channel.isConnected());

        call.call.cancel();

        call.endsWith(StatusCode.CANCELED);
    }
}
