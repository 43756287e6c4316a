/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.LocalIdentity;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Dials a member while there is no stream to it: its URLs in turn, and all addresses of each URL. Confined to the event
 * loop.
 */
final class Dialer {
    private static final Logger LOG = Logs.of(Dialer.class);
    private static final long RETRY_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(100); // as in etcd
    private static final long RETRY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(400);

    /** Lets callbacks of the previous attempt run first. */
    private static final long IMMEDIATE_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Failed attempts after which the cause is logged, about five seconds. Members rarely start at the same time. */
    private static final int FAILURES_UNTIL_WARNING = 13;

    private final GrpcPeer peer;
    private final PeerContext context;
    private volatile List<PeerUrl> urls = List.of(); // also read by other threads
    private int urlIndex;
    private int failures; // since the last connection
    private @Nullable Attempt attempt;
    private @Nullable Future<?> retry;
    private boolean stopped;
    private String lastError = "";

    Dialer(GrpcPeer peer, PeerContext context) {
        this.peer = peer;
        this.context = context;
    }

    /** Sets the URLs and dials the first one, unless nothing has changed. */
    void update(List<PeerUrl> changed) {
        if (!changed.equals(urls)) {
            urls = changed;
            urlIndex = 0;
            failures = 0;
            cancelAttempt();
        }
        dial();
    }

    /** Returns the URLs of the member. May be called from any thread. */
    List<PeerUrl> urls() {
        return urls;
    }

    /** Called when the last stream was lost. */
    void redial() {
        failures = 0;
        scheduleRetry(IMMEDIATE_RETRY_NANOS);
    }

    void stop() {
        stopped = true;
        cancelRetry();
        cancelAttempt();
    }

    private void cancelAttempt() {
        Attempt running = attempt;
        if (running != null) {
            attempt = null;
            running.cancel();
        }
    }

    private void dial() {
        cancelRetry();
        if (stopped || attempt != null || urls.isEmpty() || peer.isConnected()) {
            return;
        }
        Attempt next = new Attempt(urls.get(urlIndex));
        attempt = next;
        context.channels()
                .resolve(next.url)
                .whenComplete((addresses, failure) -> context.loop().execute(() -> {
                    if (failure == null) {
                        next.dial(addresses, 0);
                    } else {
                        next.failed(FailureText.of(failure), false);
                    }
                }));
    }

    private void scheduleRetry(long nanos) {
        if (!stopped && retry == null) {
            retry = context.loop().schedule(nanos, this::dial);
        }
    }

    private void cancelRetry() {
        Future<?> scheduled = retry;
        if (scheduled != null) {
            scheduled.cancel(false);
            retry = null;
        }
    }

    private void failed(PeerUrl url, String reason, boolean refused) {
        attempt = null;
        context.channels().forgetAddresses(url);
        urlIndex = (urlIndex + 1) % urls.size();
        if (++failures == FAILURES_UNTIL_WARNING) {
            LOG.atWarn()
                    .addKeyValue("remote-peer-id", Long.toHexString(peer.id()))
                    .addKeyValue("remote-peer-url", url)
                    .addKeyValue("error", reason)
                    .log("cannot connect to remote peer; retrying");
        }
        boolean allFailed = failures >= urls.size();
        if (refused) {
            peer.connectionRefused(url);
        }
        peer.dialFailed(reason, allFailed);
        lastError = reason;
        scheduleRetry(
                allFailed
                        ? Math.min(RETRY_NANOS_MAX, RETRY_NANOS_MIN << Math.min(failures, 8))
                        : IMMEDIATE_RETRY_NANOS);
    }

    private void warn(String text, PeerUrl url, Status status, Metadata trailers) {
        String reason = PeerStream.describe(status);
        if (!reason.equals(lastError) && !LocalIdentity.NO_CLUSTER.equals(trailers.get(IdentityMetadata.CLUSTER))) {
            LOG.atWarn()
                    .addKeyValue("local-member-id", context.identity().memberId())
                    .addKeyValue("local-member-cluster-id", context.identity().clusterId())
                    .addKeyValue("remote-peer-id", Long.toHexString(peer.id()))
                    .addKeyValue("remote-peer-url", url)
                    .addKeyValue("remote-peer-cluster-id", trailers.get(IdentityMetadata.CLUSTER))
                    .addKeyValue("error", reason)
                    .log(text);
        }
    }

    /** Dials the addresses of one URL in turn. Its results are ignored after it was cancelled. */
    private final class Attempt implements DialledStream.Outcome {
        private final PeerUrl url;
        private List<ResolvedAddress> addresses = List.of();
        private int addressIndex;
        private boolean allRefused = true;
        private @Nullable DialledStream stream;

        Attempt(PeerUrl url) {
            this.url = url;
        }

        void dial(List<ResolvedAddress> resolved, int index) {
            if (isCurrent()) {
                addresses = resolved;
                addressIndex = index;
                DialledStream next = new DialledStream(addresses.get(index), peer, context, this);
                stream = next;
                next.dial();
            }
        }

        private boolean isCurrent() {
            return attempt == this;
        }

        @Override
        public boolean connected(PeerStream opened) {
            if (!isCurrent()) {
                return false;
            }
            attempt = null;
            failures = 0;
            lastError = "";
            peer.streamOpened(opened);
            return true;
        }

        @Override
        public void failed(Status status, Metadata trailers) {
            if (!isCurrent()) {
                return;
            }
            if (Rejection.REMOVED.matches(status)) {
                peer.localMemberRemoved();
            } else if (Rejection.INCOMPATIBLE_VERSION.matches(status)) {
                warn(
                        "request sent was ignored by remote peer due to server version incompatibility",
                        url,
                        status,
                        trailers);
            } else if (Rejection.CLUSTER_MISMATCH.matches(status)) {
                warn("request sent was ignored by remote peer due to cluster ID mismatch", url, status, trailers);
            } else if (status.getCode() != Status.Code.UNAVAILABLE) {
                warn("request sent was rejected by remote peer", url, status, trailers);
            }
            allRefused &= FailureText.isRefusedConnection(status.getCause());
            if (addressIndex + 1 < addresses.size()) {
                dial(addresses, addressIndex + 1);
            } else {
                String cluster = trailers.get(IdentityMetadata.CLUSTER);
                failed(LocalIdentity.reasonOf(PeerStream.describe(status), cluster), allRefused);
            }
        }

        void failed(String reason, boolean refused) {
            if (isCurrent()) {
                Dialer.this.failed(url, reason, refused);
            }
        }

        void cancel() {
            DialledStream dialling = stream;
            if (dialling != null) {
                dialling.close(Status.CANCELLED.withDescription("cancelled"));
            }
        }
    }
}
