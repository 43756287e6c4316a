/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Health;
import dev.quorate.wire.rpc.RpcTable;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.Set;

/**
 * Ends streams that require a leader when the member has known none for some time, so that their clients connect to
 * another member. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/api/v3rpc/interceptor.go}.
 */
final class LeaderGuard implements ServerInterceptor {
    private static final Set<String> LONG_STREAMS =
            Set.of(RpcTable.WATCH.name(), RpcTable.LEASE_KEEP_ALIVE.name(), RpcTable.OBSERVE.name());

    private final Health health;

    LeaderGuard(Health health) {
        this.health = health;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!CallAdmission.requiresLeader(headers)
                || !LONG_STREAMS.contains(call.getMethodDescriptor().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        GuardedCall<Q, A> guarded = new GuardedCall<>(call);
        GuardedListener<Q> listener = new GuardedListener<>(next.startCall(guarded, headers), guarded);
        if (!guarded.ended) {
            ReplyQueue replies = ReplyQueue.ofThisLoop();
            guarded.unregister = health.whenLeaderLost(() -> replies.offer(guarded, listener::leaderLost));
        }
        return listener;
    }

    /** Call that ignores all operations once it has ended. Confined to its event loop. */
    private static final class GuardedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private boolean ended;
        private Runnable unregister = () -> {};

        GuardedCall(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public void request(int messages) {
            if (!ended) {
                super.request(messages);
            }
        }

        @Override
        public boolean isReady() {
            return !ended && super.isReady();
        }

        @Override
        public void sendMessage(A message) {
            if (!ended) {
                super.sendMessage(message);
            }
        }

        @Override
        public void close(io.grpc.Status status, Metadata trailers) {
            if (end()) {
                super.close(status, trailers);
            }
        }

        boolean end() {
            boolean first = !ended;
            ended = true;
            unregister.run();
            return first;
        }
    }

    /** Listener that cancels the method when the leader is lost, and closes the call with the reason. */
    private static final class GuardedListener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final GuardedCall<Q, ?> call;

        GuardedListener(ServerCall.Listener<Q> method, GuardedCall<Q, ?> call) {
            super(method);
            this.call = call;
        }

        void leaderLost() {
            if (!call.ended) {
                super.onCancel();
                call.close(Failures.statusOf(EtcdError.NO_LEADER.exception()), new Metadata());
            }
        }

        @Override
        public void onMessage(Q message) {
            if (!call.ended) {
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            if (!call.ended) {
                super.onHalfClose();
            }
        }

        @Override
        public void onReady() {
            if (!call.ended) {
                super.onReady();
            }
        }

        @Override
        public void onCancel() {
            call.end();
            super.onCancel();
        }

        @Override
        public void onComplete() {
            call.end();
            super.onComplete();
        }
    }
}
