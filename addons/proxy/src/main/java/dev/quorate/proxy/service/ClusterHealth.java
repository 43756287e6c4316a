/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.RangeRequest;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Health of the cluster, as the proxy sees it. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy/health.go}.
 *
 * @param kv service without a user
 */
record ClusterHealth(Kv kv, LeaderWatch leader) implements Health {
    private static final RangeRequest READ = RangeRequest.of(Bytes.utf8("a"));
    private static final int SECONDS_MAX = 1;

    /** Reads a key. Returns the reason of a failure, empty if there is none. */
    static CompletableFuture<String> read(Kv kv) {
        return kv.range(READ).orTimeout(SECONDS_MAX, TimeUnit.SECONDS).handle((response, failure) -> {
            if (failure == null) {
                return "";
            }
            Throwable cause = EtcdException.causeOf(failure);
            if (cause instanceof EtcdException known
                    && (known.is(EtcdError.PERMISSION_DENIED) || known.is(EtcdError.USER_EMPTY))) {
                return ""; // the cluster works and uses authentication
            }
            return "GET ERROR:"
                    + (cause instanceof TimeoutException
                            ? EtcdError.CONTEXT_DEADLINE_EXCEEDED.text()
                            : cause.getMessage());
        });
    }

    @Override
    public CompletableFuture<Check> check(String name) {
        return read(kv).thenApply(failure -> new Check(name, failure));
    }

    @Override
    public CompletableFuture<String> health(boolean serializable, Set<String> excludedAlarms) {
        return read(kv);
    }

    @Override
    public boolean hasLeader() {
        return leader.hasLeader();
    }

    @Override
    public boolean isLearner() {
        return false;
    }

    @Override
    public Runnable whenLeaderLost(Runnable then) {
        return leader.whenLost(then);
    }

    @Override
    public String clusterVersion() {
        return "not_decided";
    }

    @Override
    public String storageVersion() {
        return "";
    }
}
