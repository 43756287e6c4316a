/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.memory.Outboxes;
import dev.quorate.api.message.ElectionMessages;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.rpc.ElectionMethods;
import dev.quorate.wire.rpc.RpcTable;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Call of {@code v3electionpb.Election/Observe}. Only the latest leader is pending, so a slow client skips earlier
 * leaders and costs no memory.
 */
final class ObserveCall extends ServerCall.Listener<Bytes> implements Elections.Observer {
    /**
     * Handler of the calls.
     *
     * @param admission checks calls and returns the services for them
     * @param outboxes counts unsent responses
     */
    record Method(CallAdmission admission, Outboxes outboxes) implements ServerCallHandler<Bytes, Bytes> {
        @Override
        public ServerCall.Listener<Bytes> startCall(ServerCall<Bytes, Bytes> call, Metadata headers) {
            call.request(2);
            return new ObserveCall(
                    call,
                    this,
                    admission.refusal(RpcTable.OBSERVE, headers),
                    admission.streamServicesFor(call, headers).elections());
        }
    }

    private final ServerCall<Bytes, Bytes> call;
    private final CallAdmission admission;
    private final StreamOutput output;
    private final @Nullable Status refusal;
    private final Elections elections;
    private final ReplyQueue replies = ReplyQueue.ofThisLoop();
    private @Nullable Bytes request;
    private Elections.@Nullable Observation observation; // confined, as the fields below, to the event loop
    private @Nullable LeaderResponse latest;
    private boolean ended;

    private ObserveCall(ServerCall<Bytes, Bytes> call, Method method, @Nullable Status refusal, Elections elections) {
        this.call = call;
        this.admission = method.admission();
        this.output = new StreamOutput(call, method.outboxes(), this::send);
        this.refusal = refusal;
        this.elections = elections;
    }

    @Override
    public void onMessage(Bytes message) {
        Status refused = request != null ? Failures.SEVERAL_REQUESTS : admission.refusal(message);
        if (refused != null) {
            end(refused);
            return;
        }
        request = message;
    }

    @Override
    public void onHalfClose() {
        Bytes message = request;
        if (refusal != null || message == null || ended) {
            end(refusal != null ? refusal : Failures.NO_REQUEST);
            return;
        }
        try {
            Bytes name = ElectionMethods.OBSERVE.request().decode(message).name();
            call.sendHeaders(new Metadata());
            observation = elections.observe(name, this);
        } catch (RuntimeException e) {
            end(Failures.statusOfStream(e));
        }
    }

    @Override
    public void onLeader(LeaderResponse response) {
        replies.offer(call, () -> {
            latest = response;
            send();
        });
    }

    private void send() {
        LeaderResponse leader = latest;
        if (leader != null && !ended && output.tryAdd(ElectionMessages.sizeMax(leader))) {
            latest = null;
            call.sendMessage(ElectionMethods.OBSERVE.response().encode(leader));
        }
    }

    @Override
    public void onReady() {
        output.onReady();
    }

    @Override
    public void onEnd(Throwable cause) {
        replies.offer(call, () -> end(Failures.statusOfStream(cause)));
    }

    @Override
    public void onComplete() {
        output.close();
    }

    @Override
    public void onCancel() {
        output.close();
        ended = true;
        Elections.Observation running = observation;
        if (running != null) {
            running.cancel();
        }
    }

    private void end(Status status) {
        if (!ended) {
            ended = true;
            call.close(status, new Metadata());
        }
    }
}
