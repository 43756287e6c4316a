/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchProgressRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import dev.quorate.proxy.service.Upstream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Watcher at a member. It always asks for the next response, so gRPC buffers only the one that is arriving. If the
 * {@link UpstreamWatchMemory} has no room for it, the watcher continues later on a new call. It asks for fragments,
 * since etcd sends up to 1,000 revisions at once, and passes on the complete revisions of each. Thread-safe.
 */
final class RemoteWatch implements UpstreamWatchMemory.Stream, Upstream.Handle {
    private final RemoteServices members;
    private final CallOptions options;
    private final UpstreamWatchMemory watchMemory;
    private final WatchCreateRequest request;
    private final Upstream.Responses responses;
    private volatile long nextRevision; // changed by one call at a time, like the next field
    private volatile long createdRevision = Long.MAX_VALUE;
    private @Nullable Attempt current; // guarded by this, like the next field
    private boolean ended;

    RemoteWatch(
            RemoteServices members,
            String token,
            UpstreamWatchMemory watchMemory,
            WatchCreateRequest request,
            Upstream.Responses responses) {
        this.members = members;
        this.options = new CallOptions(
                token.isEmpty() ? Map.of("hasleader", "true") : Map.of("hasleader", "true", "token", token),
                0,
                ResponseMemory.UNLIMITED);
        this.watchMemory = watchMemory;
        this.request = request;
        this.responses = responses;
        this.nextRevision = request.startRevision();
    }

    @Override
    public boolean isLive() {
        return nextRevision > createdRevision;
    }

    @Override
    public void open() {
        Attempt attempt = new Attempt();
        synchronized (this) {
            if (ended) {
                return;
            }
            current = attempt;
        }
        members.channel().whenComplete((channel, failure) -> {
            if (failure == null) {
                attempt.start(channel);
            } else {
                attempt.onEnd((EtcdException) EtcdException.causeOf(failure), true);
            }
        });
    }

    @Override
    public void requestProgress() {
        Attempt attempt;
        synchronized (this) {
            attempt = current;
        }
        if (attempt != null) {
            attempt.call.thenAccept(
                    call -> call.send(WatchMethods.WATCH.request().encode(new WatchProgressRequest())));
        }
    }

    /** Ends the watcher; no response follows. */
    @Override
    public void run() {
        Attempt last;
        synchronized (this) {
            ended = true;
            last = current;
            current = null;
            watchMemory.release(this);
        }
        if (last != null) {
            last.call.thenAccept(Channel.Call::cancel);
        }
    }

    /** One call. What it receives after it was replaced or canceled is ignored. */
    private final class Attempt implements Channel.Listener {
        private final CompletableFuture<Channel.Call> call = new CompletableFuture<>();
        private final List<Bytes> unfinished = new ArrayList<>(); // events of one revision; guarded by the watcher
        private long unfinishedRevision;

        void start(Channel channel) {
            WatchCreateRequest rest = new WatchCreateRequest(
                    request.range(),
                    nextRevision,
                    request.progressNotify(),
                    request.filters(),
                    request.prevKv(),
                    request.watchId(),
                    true);
            call.complete(channel.start(
                    WatchMethods.WATCH, options, WatchMethods.WATCH.request().encode(rest), this));
        }

        @Override
        public void onArriving(long bytes) {
            synchronized (RemoteWatch.this) {
                if (!equals(current) || watchMemory.admit(RemoteWatch.this, bytes)) {
                    return;
                }
                current = null;
            }
            call.thenAccept(Channel.Call::cancel);
        }

        @Override
        public void onResponse(Bytes message) {
            WatchResponse response = WatchMethods.WATCH.response().decode(message);
            WatchResponse wanted;
            long keptBytes;
            synchronized (RemoteWatch.this) {
                wanted = equals(current) ? advance(response) : null;
                keptBytes = unfinished.stream().mapToLong(Bytes::length).sum();
            }
            if (wanted != null) {
                responses.onResponse(wanted);
            }
            if (keptBytes > 0) {
                onArriving(keptBytes);
            }
            call.thenAccept(Channel.Call::next);
        }

        /** Notes the progress that a response shows, and returns what is new and complete in it. */
        private @Nullable WatchResponse advance(WatchResponse response) {
            long revision = response.header().revision();
            if (response.created() && !response.canceled()) {
                watchMemory.discard(RemoteWatch.this);
                if (createdRevision != Long.MAX_VALUE) {
                    return null;
                }
                createdRevision = revision;
                nextRevision = nextRevision == 0 ? revision + 1 : nextRevision;
                return response;
            }
            Events events = completeRevisions(response);
            if (response.fragment()) {
                watchMemory.discard(RemoteWatch.this); // it keeps its turn, or a large revision might never arrive
                if (events.isEmpty()) {
                    return null;
                }
            } else {
                watchMemory.release(RemoteWatch.this);
            }
            long last = events.isEmpty() ? revision : events.getLast().kv().modRevision();
            nextRevision = Math.max(nextRevision, last + 1);
            return new WatchResponse(
                    response.header(),
                    response.watchId(),
                    response.created(),
                    response.canceled(),
                    response.compactRevision(),
                    response.cancelReason(),
                    false,
                    events);
        }

        /** Keeps back the last revision of a fragment, which may go on in the next one. */
        private Events completeRevisions(WatchResponse response) {
            Events events = response.events();
            if (!response.fragment() && unfinished.isEmpty()) {
                return events;
            }
            List<Bytes> complete = new ArrayList<>();
            for (int i = 0; i < events.size(); i++) {
                long revision = events.get(i).kv().modRevision();
                if (revision != unfinishedRevision) {
                    complete.addAll(unfinished);
                    unfinished.clear();
                    unfinishedRevision = revision;
                }
                unfinished.add(events.encoded().get(i));
            }
            if (!response.fragment()) {
                complete.addAll(unfinished);
                unfinished.clear();
            }
            unfinished.replaceAll(Bytes::compact); // a slice would keep its whole fragment
            return Events.ofEncoded(complete);
        }

        @Override
        public void onEnd(@Nullable EtcdException failure, boolean unprocessed) {
            synchronized (RemoteWatch.this) {
                if (!equals(current)) {
                    return;
                }
                current = null;
                watchMemory.release(RemoteWatch.this);
            }
            responses.onEnd(
                    failure == null || failure.code() == StatusCode.CANCELED // also when its endpoint is removed
                            ? new EtcdException(StatusCode.UNAVAILABLE, "the member has ended the stream")
                            : failure);
        }
    }
}
