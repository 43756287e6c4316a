/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.AuthenticateRequest;
import dev.quorate.api.model.AuthenticateResponse;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCancelRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.AuthMethods;
import dev.quorate.api.rpc.ClusterMethods;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.LeaseMethods;
import dev.quorate.api.rpc.LockMethods;
import dev.quorate.api.rpc.WatchMethods;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Members a, b and c with one store, in virtual time. A new client starts with a. */
final class FakeCluster {
    final VirtualTime time = new VirtualTime();
    final Map<String, FakeChannel> members = new LinkedHashMap<>();
    final FakeChannel a = member("a");
    final FakeChannel b = member("b");
    final FakeChannel c = member("c");
    final List<String> warnings = new ArrayList<>();
    final List<KeyValue> history = new ArrayList<>(); // the revision is the index plus 1
    final Map<Long, Long> leaseExpiries = new HashMap<>();
    List<Member> memberList = List.of();
    long compactRevision;
    boolean authenticates;
    int logins;

    private final Set<String> tokens = new HashSet<>();
    private final List<Watcher> watchers = new ArrayList<>();
    private long nextWatchId = 100;

    private record Watcher(FakeChannel.FakeCall call, long id, WatchCreateRequest request) {}

    static final long TTL_SECONDS = 3;

    FakeChannel member(String url) {
        return members.computeIfAbsent(url, added -> new FakeChannel(added, this));
    }

    RemoteSettings settings() {
        return RemoteSettings.defaults().withScheduler(time).withWarnings(warnings::add);
    }

    RemoteServices client() {
        return client(settings());
    }

    RemoteServices client(RemoteSettings settings) {
        return RemoteServices.create(List.of("a", "b", "c"), this::member, settings);
    }

    RemoteServices clientWithUser() {
        authenticates = true;
        return client(settings().withUser("root", "secret"));
    }

    void setAll(FakeChannel.State state) {
        members.values().forEach(member -> member.set(state));
    }

    void expireTokens() {
        tokens.clear();
    }

    /** Returns the result of a future, which must come within a time. */
    <T> T await(CompletableFuture<T> future, long millisMax) {
        for (int i = 0; i < millisMax && !future.isDone(); i++) {
            time.pass(1);
        }
        assertThat(future).isDone();
        return future.join();
    }

    EtcdException failure(CompletableFuture<?> future, long millisMax) {
        Throwable failure = await(
                future.handle((result, thrown) -> thrown == null ? new AssertionError("no failure") : thrown),
                millisMax);
        assertThat(EtcdException.causeOf(failure)).isInstanceOf(EtcdException.class);
        return (EtcdException) EtcdException.causeOf(failure);
    }

    ResponseHeader header() {
        return ResponseHeader.ofRevision(history.size());
    }

    void put(String key) {
        store(PutRequest.of(Bytes.utf8(key), Bytes.utf8("v")));
    }

    private void store(PutRequest put) {
        KeyValue kv = new KeyValue(put.key(), 1, history.size() + 1, 1, put.value(), 0);
        history.add(kv);
        watchers.removeIf(watcher -> watcher.call.ended);
        watchers.forEach(watcher -> report(watcher, kv));
    }

    static Events events(KeyValue kv) {
        return Events.ofEncoded(List.of(Events.encode(EventType.PUT, kv.encode(), null)));
    }

    /** Each event comes as a fragment and an empty rest, so that a failure can separate the two. */
    private void report(Watcher watcher, KeyValue kv) {
        if (kv.key().equals(watcher.request.range().key()) && kv.modRevision() >= watcher.request.startRevision()) {
            watcher.call.respond(
                    WatchMethods.WATCH, new WatchResponse(header(), watcher.id, false, false, 0, "", true, events(kv)));
            respond(watcher.call, watcher.id, false, false, 0, "");
        }
    }

    void notifyProgress() {
        watchers.forEach(watcher -> respond(watcher.call, watcher.id, false, false, 0, ""));
    }

    long watcherCount() {
        return watchers.stream().filter(watcher -> !watcher.call.ended).count();
    }

    void respond(FakeChannel.FakeCall call, long id, boolean created, boolean canceled, long compacted, String reason) {
        call.respond(
                WatchMethods.WATCH,
                new WatchResponse(header(), id, created, canceled, compacted, reason, false, Events.EMPTY));
    }

    void serve(FakeChannel.State state, FakeChannel.FakeCall call, Bytes request) {
        boolean permitted = !authenticates || tokens.contains(call.token());
        EtcdError refusal = call.token().isEmpty() ? EtcdError.USER_EMPTY : EtcdError.INVALID_AUTH_TOKEN;
        if (state == FakeChannel.State.LEARNER) {
            call.end(EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception(), false);
        } else if (state == FakeChannel.State.LEADERLESS && call.needsLeader()) {
            call.end(EtcdError.NO_LEADER.exception(), false);
        } else if (call.method.equals(AuthMethods.AUTHENTICATE)) {
            logIn(call, AuthMethods.AUTHENTICATE.request().decode(request));
        } else if (call.method.equals(WatchMethods.WATCH)) {
            watch(
                    call,
                    WatchMethods.WATCH.request().decode(request),
                    permitted ? "" : "rpc error: desc = " + refusal.text());
        } else if (!permitted) {
            call.end(refusal.exception(), false);
        } else if (call.method.equals(LeaseMethods.KEEP_ALIVE)) {
            long id = LeaseMethods.KEEP_ALIVE.request().decode(request).id();
            call.respond(
                    LeaseMethods.KEEP_ALIVE, new LeaseKeepAliveResponse(header(), id, leaseExists(id) ? renew(id) : 0));
        } else if (!call.method.equals(LockMethods.LOCK)) { // a lock is never free
            serveUnary(call, request);
            call.finish();
        }
    }

    private void serveUnary(FakeChannel.FakeCall call, Bytes request) {
        if (call.method.equals(KvMethods.PUT)) {
            store(KvMethods.PUT.request().decode(request));
            call.respond(KvMethods.PUT, new PutResponse(header(), null));
        } else if (call.method.equals(LeaseMethods.GRANT)) {
            long id = leaseExpiries.size() + 1L;
            call.respond(LeaseMethods.GRANT, new LeaseGrantResponse(header(), id, renew(id)));
        } else if (call.method.equals(ClusterMethods.MEMBER_LIST)) {
            call.respond(ClusterMethods.MEMBER_LIST, new MemberListResponse(header(), memberList));
        } else {
            call.respond(KvMethods.PUT, new PutResponse(header(), null)); // a header alone is valid for all responses
        }
    }

    boolean leaseExists(long id) {
        return leaseExpiries.getOrDefault(id, -1L) > time.nanos();
    }

    long renew(long id) {
        leaseExpiries.put(id, time.nanos() + TimeUnit.SECONDS.toNanos(TTL_SECONDS));
        return TTL_SECONDS;
    }

    private void logIn(FakeChannel.FakeCall call, AuthenticateRequest request) {
        logins++;
        if (!authenticates || !request.password().equals("secret")) {
            call.end((authenticates ? EtcdError.AUTH_FAILED : EtcdError.AUTH_NOT_ENABLED).exception(), false);
        } else {
            tokens.add("token" + logins);
            call.respond(AuthMethods.AUTHENTICATE, new AuthenticateResponse(header(), "token" + logins));
            call.finish();
        }
    }

    private void watch(FakeChannel.FakeCall call, WatchRequest request, String refusal) {
        if (request instanceof WatchCancelRequest cancel) {
            watchers.removeIf(watcher -> watcher.call.equals(call) && watcher.id == cancel.watchId());
            respond(call, cancel.watchId(), false, true, 0, "");
        } else if (!(request instanceof WatchCreateRequest create)) {
            respond(call, -1, false, false, 0, "");
        } else if (!refusal.isEmpty()) {
            respond(call, -1, true, true, 0, refusal);
        } else {
            Watcher watcher = new Watcher(call, nextWatchId++, create);
            respond(call, watcher.id, true, false, 0, "");
            if (create.startRevision() > 0 && create.startRevision() < compactRevision) {
                respond(call, watcher.id, false, true, compactRevision, "");
                return;
            }
            watchers.add(watcher);
            if (create.startRevision() > 0) {
                history.forEach(kv -> report(watcher, kv));
            }
        }
    }
}
