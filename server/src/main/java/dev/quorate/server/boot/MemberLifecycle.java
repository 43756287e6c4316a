/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.member.app.RestartException;
import dev.quorate.member.runtime.LibraryConflict;
import dev.quorate.member.runtime.OpenParts;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.feature.FeatureException;
import dev.quorate.server.feature.MemberFeature;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Tracks whether a member is ready, has failed or is closed, and owns its open parts. Thread-safe. */
final class MemberLifecycle implements FaultHandler {
    private static final Logger LOG = Logs.of(MemberLifecycle.class);

    private final OpenParts parts = new OpenParts(BootException::new);
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final OpenParts front = new OpenParts(BootException::new);
    private volatile List<MemberFeature> features = List.of();
    private volatile @Nullable Member member;

    OpenParts parts() {
        return parts;
    }

    /** Returns the parts that may be opened before the member, but must be closed before it too. */
    OpenParts front() {
        return front;
    }

    List<MemberFeature> features() {
        return features;
    }

    /** Takes ownership of the features, which then hear of each failure. */
    void install(List<MemberFeature> list) {
        list.forEach(parts::own);
        features = list;
    }

    /** Returns the member; null until it is restored. */
    @Nullable
    Member member() {
        return member;
    }

    void restored(Member restored) {
        member = restored;
    }

    CompletableFuture<Void> ready() {
        return ready;
    }

    CompletableFuture<Throwable> failure() {
        return failure;
    }

    /** Returns whether the member has become ready, and has neither failed nor been closed. */
    boolean isServing() {
        return ready.isDone() && !ready.isCompletedExceptionally() && !failure.isDone() && !parts.isClosed();
    }

    /** Passes a failure to the features. Returns the failure to report. */
    Throwable judged(Throwable cause) {
        Throwable judged = cause;
        for (MemberFeature feature : features) {
            try {
                judged = feature.onFailure(judged);
            } catch (FeatureException e) {
                if (judged instanceof MemberRemovedException) { // the owner of the member must still hear of that
                    LOG.atError()
                            .addKeyValue("error", FailureText.withRemedy(e))
                            .log("cannot record the removal");
                } else {
                    judged = new FeatureException(FailureText.withRemedy(e) + ". The member was handling this failure: "
                            + FailureText.of(judged));
                }
            }
        }
        if (judged instanceof RestartException) {
            LOG.atWarn().addKeyValue("reason", judged.getMessage()).log("this member stops, and starts again");
        }
        return judged;
    }

    /** Returns a conflict of libraries with its explanation, and any other failure unchanged. */
    static Throwable explained(Throwable failure) {
        return LibraryConflict.in(failure)
                .<Throwable>map(text -> new BootException(text, failure))
                .orElse(failure);
    }

    @Override
    public void fail(Throwable thrown) {
        Throwable cause = thrown;
        if (parts.isClosed()) {
            LOG.atWarn().setCause(cause).log("a task failed while the member was closed");
            return;
        }
        if (failure.isDone()) {
            return; // a consequence of the first failure
        }
        try {
            cause = explained(cause);
            cause = judged(cause);
            if (cause instanceof MemberRemovedException
                    && features.stream().anyMatch(feature -> feature.cluster().isPresent())) {
                LOG.warn("this member was removed from its cluster and stops; at its next start it joins again");
            } else if (cause instanceof MemberRemovedException) {
                LOG.atWarn().addKeyValue("error", cause.getMessage()).log("server error");
                LOG.atWarn()
                        .addKeyValue(
                                "remedy",
                                "move it away instead of deleting it: if a peer was started with --force-new-cluster, it may have the last copy of writes")
                        .log("data-dir used by this member must be removed");
            } else if (!(cause instanceof RestartException)) {
                LOG.atError()
                        .addKeyValue("error", FailureText.withRemedy(cause))
                        .setCause(cause)
                        .log("the member has failed and stops");
            }
        } finally {
            failure.complete(cause);
            ready.completeExceptionally(
                    new BootException("the member failed during start-up: " + FailureText.withRemedy(cause), cause));
        }
    }

    @Override
    public void reportCallback(RuntimeException cause) {
        LOG.atError().setCause(cause).log("a callback has thrown an exception; its subscription is closed");
    }

    void close() {
        try {
            parts.runIfOpen(() -> parts.own(front)); // the last part is closed first
        } finally {
            parts.close();
            front.close();
        }
        ready.completeExceptionally(new BootException("the member was closed before it was ready"));
    }
}
