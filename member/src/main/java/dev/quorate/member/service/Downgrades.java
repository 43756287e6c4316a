/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.DowngradeAction;
import dev.quorate.api.model.DowngradeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.member.replication.Proposals;
import dev.quorate.member.replication.Replication;
import dev.quorate.membership.Membership;
import dev.quorate.membership.ServerVersion;
import dev.quorate.schema.Command;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Validates, enables and cancels downgrades of the cluster version. Thread-safe. Source: etcd v3.7.1,
 * {@code server/etcdserver/v3_server.go}, {@code server/etcdserver/version/version.go}.
 */
final class Downgrades {
    private static final Logger LOG = Logs.of(Downgrades.class);

    private final Membership membership;
    private final Proposals proposals;
    private final LinearizableReads reads;
    private final Supplier<ResponseHeader> header;

    Downgrades(Membership membership, Replication replication, Supplier<ResponseHeader> header) {
        this.membership = membership;
        this.proposals = replication.proposals();
        this.reads = replication.reads();
        this.header = header;
    }

    CompletableFuture<DowngradeResponse> run(DowngradeAction action, String version) {
        return switch (action) {
            case VALIDATE -> validate(version).thenApply(target -> response());
            case ENABLE -> enable(version);
            case CANCEL -> cancel();
            case UNRECOGNIZED -> CompletableFuture.failedFuture(EtcdError.UNKNOWN_METHOD.exception());
        };
    }

    private CompletableFuture<DowngradeResponse> enable(String version) {
        return validate(version)
                .<Command.NoResponse>thenCompose(
                        target -> proposals.propose(new Command.DowngradeInfoSet(true, target.toString())))
                .thenApply(done -> response())
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.atWarn()
                                .addKeyValue("error", FailureText.of(EtcdException.causeOf(failure)))
                                .log("reject downgrade request");
                    }
                });
    }

    /** Cancels a downgrade. As in etcd, the call succeeds even if no downgrade is in progress. */
    private CompletableFuture<DowngradeResponse> cancel() {
        return reads.confirm()
                .<Command.NoResponse>thenCompose(
                        confirmed -> membership.downgrade().enabled()
                                ? proposals.propose(new Command.DowngradeInfoSet(false, ""))
                                : CompletableFuture.failedFuture(EtcdError.NO_INFLIGHT_DOWNGRADE.exception()))
                .handle((done, failure) -> {
                    if (failure != null) {
                        LOG.atWarn()
                                .addKeyValue("error", FailureText.of(EtcdException.causeOf(failure)))
                                .log("failed to cancel downgrade");
                    }
                    return response();
                });
    }

    private CompletableFuture<ServerVersion> validate(String version) {
        ServerVersion target = parseTarget(version);
        if (target == null) {
            return CompletableFuture.failedFuture(EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT.exception());
        }
        if (ServerVersion.parse(membership.clusterVersion()) == null) {
            return CompletableFuture.failedFuture(EtcdError.CLUSTER_VERSION_UNAVAILABLE.exception());
        }
        return reads.confirm().thenApply(confirmed -> {
            ServerVersion cluster = ServerVersion.parse(membership.clusterVersion());
            if (cluster == null || !target.equals(cluster.downgraded())) {
                throw EtcdError.INVALID_DOWNGRADE_TARGET_VERSION.exception();
            }
            if (membership.downgrade().enabled()) {
                throw EtcdError.DOWNGRADE_IN_PROCESS.exception();
            }
            return target;
        });
    }

    private static @Nullable ServerVersion parseTarget(String version) {
        ServerVersion full = ServerVersion.parse(version);
        ServerVersion target = full == null ? ServerVersion.parse(version + ".0") : full;
        return target == null ? null : target.cluster();
    }

    private DowngradeResponse response() {
        ServerVersion cluster = ServerVersion.parse(membership.clusterVersion());
        return new DowngradeResponse(header.get(), cluster == null ? "" : cluster.major() + "." + cluster.minor());
    }
}
