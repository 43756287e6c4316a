/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.quorate.wire.etcdserverpb.WatchCancelRequest;
import dev.quorate.wire.etcdserverpb.WatchCreateRequest;
import dev.quorate.wire.etcdserverpb.WatchProgressRequest;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import dev.quorate.wire.etcdserverpb.WatchResponse;
import dev.quorate.wire.mvccpb.Event;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Client of a watch stream. It keeps replies to requests, events of each watcher, and progress notifications apart,
 * because servers may send the three kinds in different orders.
 *
 * <p>Etcd sends a progress notification only when all watchers are synced, and after all their events. {@link #sync}
 * therefore waits for a notification.
 */
final class WatchClient {
    private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);
    static final WatchRequest PROGRESS = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    /**
     * Invalid request that the server rejects at once. Its reply shows that the server has read all earlier requests.
     */
    private static final WatchRequest ECHO = WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setStartRevision(-1))
            .build();

    private final ClientCall<ByteString, ByteString> call;
    private final List<WatchResponse> replies = new ArrayList<>(); // guarded by this, like all fields below
    private final Map<Long, List<WatchResponse>> events = new TreeMap<>();
    private final List<WatchResponse> progressNotifications = new ArrayList<>();
    private @Nullable Status end;

    WatchClient(Connection connection) {
        call = connection.start(Call.WATCH, List.of(), new Connection.Listener() {
            @Override
            public void onMessage(ByteString message) {
                onResponse(message);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                onClosed(status);
            }
        });
    }

    private synchronized void onResponse(ByteString message) {
        try {
            WatchResponse response = WatchResponse.parseFrom(message);
            if (response.getCreated() || (response.getCanceled() && response.getCompactRevision() == 0)) {
                replies.add(response);
            } else if (response.getWatchId() == -1) {
                progressNotifications.add(response);
            } else {
                events.computeIfAbsent(response.getWatchId(), id -> new ArrayList<>())
                        .add(response);
            }
        } catch (InvalidProtocolBufferException e) {
            end = Status.INTERNAL.withDescription("malformed message: " + e.getMessage());
        }
        notifyAll();
    }

    private synchronized void onClosed(Status status) {
        end = status;
        notifyAll();
    }

    void send(ByteString request) {
        call.sendMessage(request);
    }

    /** Creates a watcher and waits for the reply. */
    synchronized StepResult create(WatchCreateRequest request) {
        send(WatchRequest.newBuilder().setCreateRequest(request).build().toByteString());
        return reply(1);
    }

    /** Cancels an existing watcher and waits for the reply. */
    synchronized StepResult cancel(long id) {
        send(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build()
                .toByteString());
        return reply(1);
    }

    /** Sends a request that gets no reply. Returns everything that arrives before the reply to a later request. */
    synchronized StepResult sendWithoutReply(WatchRequest request) {
        progressNotifications.clear();
        send(request.toByteString());
        return echo();
    }

    private StepResult echo() {
        send(ECHO.toByteString());
        await(() -> end != null || replies.stream().anyMatch(WatchResponse::getCanceled), WAIT_NANOS);
        StringBuilder text = new StringBuilder(reply(1).text());
        progressNotifications.forEach(notification -> text.append(text(notification)));
        progressNotifications.clear();
        return StepResult.of(text.toString());
    }

    private StepResult reply(int count) {
        boolean there = await(() -> replies.size() >= count || end != null, WAIT_NANOS);
        StringBuilder text = new StringBuilder(there ? "" : "no reply within 30 seconds\n");
        replies.forEach(reply -> text.append(text(reply)));
        List<WatchResponse> received = List.copyOf(replies);
        replies.clear();
        return new StepResult(text + endText(), List.copyOf(received));
    }

    /** Waits until a watcher is canceled because its start revision is compacted. */
    synchronized StepResult awaitCompacted(long id) {
        boolean there = await(() -> events.containsKey(id) || end != null, WAIT_NANOS);
        List<WatchResponse> responses = events.remove(id);
        StringBuilder text = new StringBuilder(there ? "" : "no cancellation within 30 seconds\n");
        if (responses != null) {
            responses.forEach(response -> text.append(text(response)));
        }
        return StepResult.of(text + endText());
    }

    /** Requests progress twice while all watchers are synced, and returns both notifications. */
    synchronized StepResult progress() {
        progressNotifications.clear();
        send(PROGRESS.toByteString());
        send(PROGRESS.toByteString());
        await(() -> progressNotifications.size() >= 2 || end != null, WAIT_NANOS);
        return echo();
    }

    /**
     * Waits until all watchers are synced, and returns the events since the last call.
     *
     * @param behind whether a watcher may still receive past events, which real etcd sends only ten times a second
     * @param splitMayDiffer whether servers may split the events into responses differently
     */
    synchronized String sync(boolean behind, boolean splitMayDiffer) {
        StringBuilder text =
                new StringBuilder(awaitProgressNotification(behind) ? "" : "no progress within 30 seconds\n");
        replies.forEach(reply -> text.append("unexpected ").append(text(reply)));
        replies.clear();
        events.forEach((id, responses) -> {
            text.append("watch ").append(id).append('\n');
            responses.forEach(response ->
                    text.append(splitMayDiffer ? eventsOnly(response) : behind ? text(response) : unjoined(response)));
        });
        events.clear();
        return text + endText();
    }

    private boolean awaitProgressNotification(boolean behind) {
        progressNotifications.clear();
        long waitNanos = TimeUnit.MILLISECONDS.toNanos(behind ? 10 : 1000);
        long askedNanos = System.nanoTime();
        int asked = 0;
        do {
            send(PROGRESS.toByteString());
            asked++;
            if (await(() -> !progressNotifications.isEmpty() || end != null, waitNanos)) {
                if (asked > 1) { // wait until the earlier progress requests were read too
                    send(ECHO.toByteString());
                    await(() -> !replies.isEmpty() || end != null, WAIT_NANOS);
                    replies.clear();
                }
                return true;
            }
        } while (System.nanoTime() - askedNanos < WAIT_NANOS);
        return false;
    }

    /**
     * Waits for a condition and releases the lock meanwhile.
     *
     * @return false after a timeout
     */
    private boolean await(BooleanSupplier condition, long nanosMax) {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            long left = nanosMax - (System.nanoTime() - start);
            if (left <= 0) {
                return false;
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, Math.max(left, 1_000_000));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException(e);
            }
        }
        return true;
    }

    void halfClose() {
        call.halfClose();
    }

    /** Waits until a watcher has received the events of a revision. */
    synchronized StepResult awaitEvents(long id, long revision) {
        await(
                () -> end != null
                        || events.getOrDefault(id, List.of()).stream()
                                .anyMatch(response -> response.getHeader().getRevision() >= revision),
                WAIT_NANOS);
        StringBuilder text = new StringBuilder();
        events.values().forEach(all -> all.forEach(response -> text.append(text(response))));
        events.clear();
        return StepResult.of(text + endText());
    }

    /** Waits until the server closes the stream. */
    synchronized StepResult end() {
        await(() -> end != null, WAIT_NANOS);
        return StepResult.of(endText());
    }

    void cancel() {
        call.cancel("canceled by the test", null);
    }

    private String endText() {
        Status status = end;
        return status == null ? "" : "stream closed: " + ResponseFormat.error(status) + "\n";
    }

    private static String text(WatchResponse response) {
        return "- " + ResponseFormat.text(ResponseFormat.withoutIds(response));
    }

    /**
     * Formats a response with new events as one response for each revision, as etcd sends them. Quorate joins them when
     * its threads fall behind the writes. The header of the response belongs to the last revision.
     */
    private static String unjoined(WatchResponse response) {
        StringBuilder text = new StringBuilder();
        WatchResponse.Builder part = response.toBuilder().clearEvents();
        for (Event event : response.getEventsList()) {
            if (part.getEventsCount() > 0) {
                long revision = part.getEvents(0).getKv().getModRevision();
                if (event.getKv().getModRevision() != revision) {
                    part.getHeaderBuilder().setRevision(revision);
                    text.append(text(part.build()));
                    part.clearEvents();
                }
            }
            part.addEvents(event);
        }
        return text + text(part.setHeader(response.getHeader()).build());
    }

    /**
     * Formats the events and the other fields of a response, except those that depend on how events are split into
     * responses.
     */
    private static String eventsOnly(WatchResponse response) {
        StringBuilder text = new StringBuilder();
        long revision = 0;
        for (Event event : response.getEventsList()) {
            if (event.getKv().getModRevision() < revision) {
                text.append("out of order:\n");
            }
            revision = event.getKv().getModRevision();
            text.append("- ").append(ResponseFormat.text(event));
        }
        long header = response.getHeader().getRevision();
        if (header < revision) {
            text.append("header with the older revision ").append(header).append('\n');
        }
        WatchResponse rest = response.toBuilder()
                .clearHeader()
                .clearWatchId()
                .clearEvents()
                .clearFragment()
                .build();
        return text + ResponseFormat.text(rest);
    }
}
