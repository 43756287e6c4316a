/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Health;
import dev.quorate.logging.Logs;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.StreamObserver;
import org.slf4j.Logger;

/** Service {@code grpc.health.v1.Health}. As in etcd, only the server as a whole has a status. */
final class HealthMethods extends HealthGrpc.HealthImplBase {
    private static final Logger LOG = Logs.of(HealthMethods.class);

    private final HealthStatusManager statuses = new HealthStatusManager();
    private final HealthGrpc.HealthImplBase service = (HealthGrpc.HealthImplBase) statuses.getHealthService();
    private final Health member;

    HealthMethods(Health member) {
        this.member = member;
        member.whenServingChanges(this::setStatus);
    }

    private void setStatus(boolean serving) {
        ServingStatus status = serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
        LOG.atInfo().addKeyValue("service", "").addKeyValue("status", status).log("grpc service status changed");
        statuses.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    }

    private boolean refusesAsLearner(StreamObserver<?> responses) {
        if (member.isLearner()) {
            responses.onError(Failures.statusOf(EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception())
                    .asRuntimeException());
            return true;
        }
        return false;
    }

    @Override
    public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> responses) {
        if (refusesAsLearner(responses)) {
            return;
        }
        if (!request.getService().isEmpty()) {
            responses.onError(
                    Status.NOT_FOUND.withDescription("unknown service").asRuntimeException());
            return;
        }
        service.check(request, responses);
    }

    @Override
    public void watch(HealthCheckRequest request, StreamObserver<HealthCheckResponse> responses) {
        if (!refusesAsLearner(responses)) {
            service.watch(request, responses);
        }
    }
}
