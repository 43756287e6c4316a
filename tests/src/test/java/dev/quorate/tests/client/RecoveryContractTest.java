/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.failureOf;
import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.AuthMethods;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.LeaseMethods;
import dev.quorate.api.rpc.LockMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Retries, logins, resumed watches and changes of the endpoint, on every channel. */
@ParameterizedClass
@EnumSource(ChannelKind.class)
@Timeout(180)
class RecoveryContractTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final PutRequest PUT = PutRequest.of(KEY, KEY);

    private final ChannelKind kind;
    private final ScriptedServer first = new ScriptedServer();
    private final ScriptedServer second = new ScriptedServer();
    private final List<RemoteServices> clients = new ArrayList<>();

    RecoveryContractTest(ChannelKind kind) throws IOException {
        this.kind = kind;
    }

    @AfterEach
    void close() throws IOException {
        clients.forEach(RemoteServices::close);
        first.close();
        second.close();
    }

    private RemoteServices client(RemoteSettings settings) {
        clients.add(kind.client(List.of(first.endpoint()), settings));
        return clients.get(0);
    }

    /** Returns a client of both servers that is connected to the first one. */
    private RemoteServices clientOfBoth() {
        RemoteServices client = client(RemoteSettings.defaults());
        get(client.channel());
        client.setEndpoints(List.of(first.endpoint(), second.endpoint()));
        return client;
    }

    private static ResponseHeader at(long revision) {
        return ResponseHeader.ofRevision(revision);
    }

    /** Answers like a healthy member with an empty store. */
    private static void serve(ScriptedServer.Stream stream, Bytes request) {
        if (stream.is(LeaseMethods.KEEP_ALIVE)) {
            long id = LeaseMethods.KEEP_ALIVE.request().decode(request).id();
            stream.send(LeaseMethods.KEEP_ALIVE.response().encode(new LeaseKeepAliveResponse(at(1), id, 60)));
        } else if (stream.is(WatchMethods.WATCH)) {
            respond(stream, 1, true, "");
        } else {
            stream.answer(KvMethods.PUT.response().encode(new PutResponse(at(7), null))); // only a header
        }
    }

    private static void respond(ScriptedServer.Stream stream, long revision, boolean created, String refusal) {
        stream.send(WatchMethods.WATCH
                .response()
                .encode(new WatchResponse(
                        at(revision),
                        refusal.isEmpty() ? 0 : -1,
                        created,
                        !refusal.isEmpty(),
                        0,
                        refusal,
                        false,
                        Events.EMPTY)));
    }

    private static WatchStream watch(RemoteServices client) {
        WatchStream watch = client.watches().open(() -> {});
        watch.create(new WatchCreateRequest(KeyRange.single(KEY), 0, true, List.of(), false, 0, false));
        assertThat(Results.next(watch).created()).isTrue();
        return watch;
    }

    private static ScriptedServer.Stream next(ScriptedServer server, Method<?, ?> method) {
        ScriptedServer.Stream stream = take(server.streams);
        return stream.is(method) ? stream : next(server, method);
    }

    private static long startRevision(ScriptedServer.Stream stream) {
        return ((WatchCreateRequest) WatchMethods.WATCH.request().decode(take(stream.requests))).startRevision();
    }

    @Test
    void passesOverASilentEndpoint() {
        first.fallSilent();
        second.onRequest(RecoveryContractTest::serve);
        RemoteServices client = client(RemoteSettings.defaults());
        client.setEndpoints(List.of(first.endpoint(), second.endpoint()));

        // The limit is below that of an attempt to connect, so the attempts must overlap.
        assertThat(get(client.withTimeLimit(Duration.ofSeconds(19)).kv().put(PUT))
                        .header())
                .isEqualTo(at(7));
    }

    @Test
    void appliesEachWriteOnceBehindAProxyThatRefusesStreamsAndRenewsConnections() {
        Queue<Bytes> applied = new ConcurrentLinkedQueue<>();
        first.set(ScriptedServer.STREAMS_MAX, 16);
        first.onRequest((stream, request) -> {
            int last = 61;
            if (stream.id > last) {
                stream.connection.goAway(last);
            } else if (stream.id % 14 == 13) {
                stream.reset(ScriptedServer.REFUSED_STREAM);
            } else {
                if (stream.is(KvMethods.PUT)) { // and not a probe
                    applied.add(KvMethods.PUT.request().decode(request).key());
                }
                serve(stream, request);
            }
        });
        Kv kv = client(RemoteSettings.defaults()).kv();
        List<Bytes> keys =
                IntStream.range(0, 100).mapToObj(i -> Bytes.utf8("key" + i)).toList();

        keys.stream().map(key -> kv.put(PutRequest.of(key, KEY))).toList().forEach(Results::get);
        assertThat(applied).containsExactlyInAnyOrderElementsOf(keys);
    }

    @Test
    void repeatsAReadButNoWriteWhoseOutcomeIsUnknown() {
        Kv kv = client(RemoteSettings.defaults()).kv();
        List<Consumer<ScriptedServer.Stream>> faults = List.of(
                stream -> stream.fail(EtcdError.LEADER_CHANGED),
                stream -> stream.failInHttp(502),
                stream -> stream.connection.close());
        for (Consumer<ScriptedServer.Stream> fault : faults) {
            CompletableFuture<PutResponse> write = kv.put(PUT);
            fault.accept(next(first, KvMethods.PUT));
            assertThat(failureOf(write).isOutcomeUnknown()).isTrue();

            CompletableFuture<RangeResponse> read = kv.range(RangeRequest.of(KEY));
            fault.accept(next(first, KvMethods.RANGE));
            serve(next(first, KvMethods.RANGE), Bytes.EMPTY);
            assertThat(get(read).header()).isEqualTo(at(7));
        }
    }

    @Test
    void keepsAPendingWriteWhenAReadLeavesTheEndpoint() {
        first.onRequest((stream, request) -> {
            if (!stream.is(KvMethods.PUT)) {
                stream.fail(EtcdError.LEADER_CHANGED);
            }
        });
        second.onRequest(RecoveryContractTest::serve);
        Kv kv = clientOfBoth().kv();
        CompletableFuture<PutResponse> write = kv.put(PUT);
        ScriptedServer.Stream pending = next(first, KvMethods.PUT);

        get(kv.range(RangeRequest.of(KEY)));
        serve(pending, Bytes.EMPTY);
        assertThat(get(write).header()).isEqualTo(at(7));
    }

    @Test
    void resetsTheStreamOfACanceledFuture() {
        CompletableFuture<LockResponse> lock =
                client(RemoteSettings.defaults()).locks().lock(KEY, 1);
        ScriptedServer.Stream stream = next(first, LockMethods.LOCK);
        lock.cancel(false);
        assertThat(get(stream.reset)).isTrue();
    }

    @Test
    void resumesAWatchAfterItsLastProgressAndAnErrorOfAProxy() {
        first.onRequest(RecoveryContractTest::serve);
        WatchStream watch = watch(client(RemoteSettings.defaults()));
        ScriptedServer.Stream stream = next(first, WatchMethods.WATCH);
        respond(stream, 40, false, "");
        assertThat(Results.next(watch).header()).isEqualTo(at(40));

        first.onRequest((each, request) -> {});
        stream.connection.close();
        next(first, WatchMethods.WATCH).failInHttp(502);
        ScriptedServer.Stream resumed = next(first, WatchMethods.WATCH);
        assertThat(startRevision(resumed)).isEqualTo(41);
        respond(resumed, 50, true, "");
        respond(resumed, 51, false, "");
        assertThat(Results.next(watch).header()).isEqualTo(at(51));
    }

    @Test
    void logsInAgainToResumeAWatch() {
        AtomicInteger epoch = new AtomicInteger();
        BlockingQueue<ScriptedServer.Stream> accepted = new LinkedBlockingQueue<>();
        first.onRequest((stream, request) -> {
            String valid = "token" + epoch.get();
            if (stream.is(AuthMethods.AUTHENTICATE)) {
                stream.answer(AuthMethods.AUTHENTICATE.response().encode(new AuthenticateResponse(at(1), valid)));
            } else if (valid.equals(stream.headers.get("token"))) {
                serve(stream, request);
                accepted.add(stream);
            } else {
                respond(
                        stream,
                        1,
                        true,
                        "rpc error: code = Unauthenticated desc = " + EtcdError.INVALID_AUTH_TOKEN.text());
            }
        });
        WatchStream watch = watch(client(RemoteSettings.defaults().withUser("user", "password")));

        epoch.incrementAndGet();
        take(accepted).connection.close();
        respond(take(accepted), 9, false, "");
        WatchResponse response = Results.next(watch);
        assertThat(response.canceled()).isFalse();
        assertThat(response.header()).isEqualTo(at(9));
    }

    @ParameterizedTest
    @ValueSource(strings = {"renewal", "write", "watch"})
    void leavesAMemberWithoutALeader(String call) {
        first.onRequest((stream, request) -> {
            if (stream.headers.containsKey("hasleader")) { // a member lets other calls wait
                stream.fail(EtcdError.NO_LEADER);
            }
        });
        second.onRequest(RecoveryContractTest::serve);
        RemoteServices client = clientOfBoth();

        switch (call) {
            case "renewal" ->
                assertThat(get(client.leases().keepAlive(5)).ttlSeconds()).isEqualTo(60);
            case "write" -> assertThat(get(client.kv().put(PUT)).header()).isEqualTo(at(7));
            default -> watch(client).close();
        }
        assertThat(first.connections.get(0).closed).isNotDone();
    }

    @Test
    void movesRenewalsAwayFromAFrozenMember() {
        second.onRequest(RecoveryContractTest::serve);
        RemoteServices client = clientOfBoth();
        first.connections.get(0).stopWriting();
        assertThat(get(client.leases().keepAlive(5)).ttlSeconds()).isEqualTo(60);
    }
}
