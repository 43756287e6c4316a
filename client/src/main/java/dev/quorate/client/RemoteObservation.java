/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaderRequest;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.rpc.ElectionMethods;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Leaders of an election. A new call repeats the current leader, or an earlier one if its member lags or the store was
 * restored. A linearizable read tells these apart.
 */
final class RemoteObservation extends Exchange implements Elections.Observation {
    private final Bytes name;
    private final Elections.Observer observer;
    private @Nullable KeyValue last;
    private volatile boolean canceled;

    RemoteObservation(Calls calls, Bytes name, Elections.Observer observer) {
        super(calls, ElectionMethods.OBSERVE, calls.session().settings.retries());
        this.name = name;
        this.observer = observer;
    }

    Elections.Observation start() {
        execute(this::begin);
        return this;
    }

    @Override
    long patienceNanos() {
        return IDLE_NANOS;
    }

    @Override
    void onReady() {
        send(ElectionMethods.OBSERVE.request().encode(new LeaderRequest(name)));
    }

    @Override
    void onResponse(Bytes message) {
        accepted();
        LeaderResponse response = ElectionMethods.OBSERVE.response().decode(message);
        KeyValue leader = response.kv();
        KeyValue before = last;
        if (isNewer(leader)) {
            report(response);
        } else if (!leader.equals(before)) {
            var _ = calls.call(ElectionMethods.LEADER, new LeaderRequest(name))
                    .thenAccept(present -> execute(() -> {
                        if (leader.equals(present.kv()) && (Objects.equals(before, last) || isNewer(leader))) {
                            report(response);
                        }
                    }));
        }
        pull();
    }

    private boolean isNewer(KeyValue leader) {
        return last == null
                || leader.createRevision() > last.createRevision()
                || (leader.createRevision() == last.createRevision() && leader.modRevision() > last.modRevision());
    }

    private void report(LeaderResponse response) {
        if (!canceled) {
            last = response.kv();
            observer.onLeader(response);
        }
    }

    @Override
    void onFailure(EtcdException failure) {
        if (!canceled) {
            canceled = true;
            observer.onEnd(failure);
        }
    }

    @Override
    public void cancel() {
        canceled = true;
        abort();
    }
}
