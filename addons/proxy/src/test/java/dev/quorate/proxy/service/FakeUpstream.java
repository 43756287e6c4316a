/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Member whose revision and watch responses the test controls. Serves only reads and watches. */
final class FakeUpstream implements Upstream {
    /** A watcher at the member. */
    final class Watch implements Handle {
        final WatchCreateRequest request;
        final Responses responses;
        boolean canceled;
        int progressRequests;

        Watch(WatchCreateRequest request, Responses responses) {
            this.request = request;
            this.responses = responses;
        }

        @Override
        public void run() {
            canceled = true;
        }

        @Override
        public void requestProgress() {
            progressRequests++;
        }

        /** Reports a put at a revision. */
        void put(long revision) {
            put(revision, 1);
        }

        void put(long revision, int valueBytes) {
            KeyValue kv =
                    new KeyValue(request.range().key(), revision, revision, 1, Bytes.wrap(new byte[valueBytes]), 0);
            respond(revision, false, Events.ofEncoded(List.of(Events.encode(EventType.PUT, kv.encode(), null))));
        }

        void progress(long revision) {
            respond(revision, false, Events.EMPTY);
        }

        void answerProgressRequest(long revision) {
            responses.onResponse(new WatchResponse(
                    ResponseHeader.ofRevision(revision), -1, false, false, 0, "", false, Events.EMPTY));
        }

        void compacted(long first) {
            responses.onResponse(new WatchResponse(header(0), 0, false, true, first, "", false, Events.EMPTY));
        }

        void created(long revision) {
            respond(revision, true, Events.EMPTY);
        }

        private void respond(long revision, boolean created, Events events) {
            responses.onResponse(new WatchResponse(header(revision), 0, created, false, 0, "", false, events));
        }
    }

    final List<Watch> watches = new ArrayList<>();
    final List<RangeRequest> reads = new ArrayList<>();
    long revision = 10;
    long term;
    long skipped = -1;

    @Nullable
    EtcdException readFailure;

    private ResponseHeader header(long at) {
        return new ResponseHeader(0, 0, at, term);
    }

    List<Watch> open() {
        return watches.stream().filter(watch -> !watch.canceled).toList();
    }

    @Override
    public Kv kv(Caller caller) {
        return (Kv) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Kv.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("range")) {
                        throw new UnsupportedOperationException(method.getName());
                    }
                    reads.add((RangeRequest) arguments[0]);
                    long at = ((RangeRequest) arguments[0]).revision();
                    if (at == skipped || at > revision) {
                        return CompletableFuture.failedFuture(
                                (at == skipped ? EtcdError.COMPACTED : EtcdError.FUTURE_REV).exception());
                    }
                    return readFailure != null
                            ? CompletableFuture.failedFuture(readFailure)
                            : CompletableFuture.completedFuture(
                                    new RangeResponse(header(revision), KeyValues.EMPTY, false, 0));
                });
    }

    @Override
    public Handle watch(Caller caller, WatchCreateRequest request, Responses responses) {
        Watch watch = new Watch(request, responses);
        watches.add(watch);
        return watch;
    }

    @Override
    public Leases leases(Caller caller) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Services services() {
        throw new UnsupportedOperationException();
    }
}
