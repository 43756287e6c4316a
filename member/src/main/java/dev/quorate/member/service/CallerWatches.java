/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.access.Access;
import dev.quorate.watch.HubStream;
import dev.quorate.watch.WatchHub;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Watch service with the permissions of a caller. Permissions are checked when a watcher is created. As in etcd, later
 * changes of permissions do not end watchers.
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code server/etcdserver/api/v3rpc/watch.go}.
 */
record CallerWatches(WatchHub hub, Access access, FaultHandler faults) implements Watches {
    @Override
    public WatchStream open(Runnable onAvailable) {
        return new CheckedStream(hub.open(onAvailable, access.caller()), access, faults);
    }

    private record CheckedStream(HubStream stream, Access access, FaultHandler faults) implements WatchStream {
        /** Begins the reason of a rejection in {@link #create}, which counts it with its key. */
        private static final String RPC_ERROR = "rpc error: code = ";

        @Override
        public void create(WatchCreateRequest request) {
            if (access.isOpen() || request.startRevision() < 0) { // the hub refuses a negative revision
                stream.create(request);
                return;
            } else if (access.isSetBack()) { // only CurrentWatchStream waits, since it keeps the order of requests
                stream.reject(reasonOf(EtcdError.NO_LEADER.exception()));
                return;
            }
            KeyRange range = request.range().key().isEmpty()
                    ? new KeyRange(KeyRange.FROM_KEY, request.range().end())
                    : request.range();
            access.checked(
                            (auth, caller) -> auth.requirePermission(caller, range, false),
                            () -> CompletableFuture.completedFuture(null))
                    .whenComplete((permitted, failure) -> faults.guard(() -> {
                                if (failure == null) {
                                    stream.create(request);
                                } else {
                                    access.auditDeniedWatch(range, failure);
                                    access.countRejection(FailureText.of(EtcdException.causeOf(failure)), range.key());
                                    stream.reject(reasonOf(EtcdException.causeOf(failure)));
                                }
                            })
                            .run()); // the future would swallow an exception
        }

        /** Returns the text of an error of grpc-go, which is what etcd sends here. */
        private static String reasonOf(Throwable failure) {
            if (failure instanceof EtcdException known) {
                if (known.is(EtcdError.INVALID_AUTH_TOKEN)) {
                    return RPC_ERROR + "Unauthenticated desc = " + EtcdError.INVALID_AUTH_TOKEN.text();
                }
                if (known.is(EtcdError.AUTH_OLD_REVISION) || known.is(EtcdError.USER_EMPTY)) {
                    return RPC_ERROR + "InvalidArgument desc = " + known.getMessage();
                } else if (known.code() == StatusCode.UNAVAILABLE) {
                    return RPC_ERROR + "Unavailable desc = " + known.getMessage();
                }
            }
            return RPC_ERROR + "PermissionDenied desc = " + EtcdError.PERMISSION_DENIED.text();
        }

        @Override
        public void cancel(long watchId) {
            stream.cancel(watchId);
        }

        @Override
        public void requestProgress() {
            stream.requestProgress();
        }

        @Override
        public @Nullable WatchResponse poll() {
            WatchResponse response = stream.poll();
            if (response != null
                    && response.canceled()
                    && !response.cancelReason().startsWith(RPC_ERROR)) {
                boolean compacted = response.compactRevision() != 0
                        && response.cancelReason().isEmpty();
                access.countRejection(compacted ? EtcdError.COMPACTED.text() : response.cancelReason(), Bytes.EMPTY);
            }
            return response;
        }

        @Override
        public long nextBytes() {
            return stream.nextBytes();
        }

        @Override
        public long pauseNanos(long nowNanos) {
            return stream.pauseNanos(nowNanos);
        }

        @Override
        public void close() {
            stream.close();
        }
    }
}
