/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.text.FailureText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Updates the endpoints of a session from the member list, until the session closes. One update runs at a time. */
final class MemberFollower implements Runnable {
    private final Session session;
    private final Duration interval;
    private final List<String> kept;
    private volatile boolean failing;
    private volatile List<String> unusable = List.of();

    /**
     * Creates it.
     *
     * @param kept endpoints that always stay, and to which only members that answer are added; empty to take the list
     *     as it is
     */
    MemberFollower(Session session, Duration interval, List<String> kept) {
        this.session = session;
        this.interval = interval;
        this.kept = kept;
    }

    @Override
    public void run() {
        var _ = new RemoteCluster(new Calls(session))
                .memberList(true)
                .thenCompose(this::update)
                .whenComplete((done, failure) -> {
                    if (failure != null && !failing && !session.isClosed()) {
                        warn("cannot update the endpoints: " + FailureText.of(EtcdException.causeOf(failure)));
                    }
                    failing = failure != null;
                    session.later(this, interval);
                });
    }

    private CompletableFuture<Void> update(MemberListResponse list) {
        List<String> before = session.endpoints.urls();
        List<String> urls = list.members().stream()
                .filter(member -> !member.learner())
                .flatMap(member -> member.clientUrls().stream())
                .toList();
        List<CompletableFuture<Boolean>> checks = urls.stream()
                .map(url -> kept.isEmpty() || before.contains(url)
                        ? CompletableFuture.completedFuture(true)
                        : leadsTo(list.header().clusterId(), url))
                .toList();
        return CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    Set<String> next = new LinkedHashSet<>(kept);
                    List<String> others = new ArrayList<>();
                    for (int i = 0; i < urls.size(); i++) {
                        (checks.get(i).join() ? next : others).add(urls.get(i));
                    }
                    session.endpoints.set(List.copyOf(next));
                    if (!session.isClosed()
                            && (failing || !next.equals(Set.copyOf(before)) || !others.equals(unusable))) {
                        warn("the endpoints are now " + String.join(",", next)
                                + (others.isEmpty()
                                        ? ""
                                        : "; the advertised " + String.join(",", others)
                                                + " cannot be used from here"));
                    }
                    unusable = others;
                });
    }

    /** An advertised URL may be unreachable from here, lack TLS or, like localhost, belong to another cluster. */
    private CompletableFuture<Boolean> leadsTo(long clusterId, String url) {
        if (url.startsWith("https:") != kept.get(0).startsWith("https:")) {
            return CompletableFuture.completedFuture(false);
        }
        Session trial;
        try {
            trial = session.child(url, session.settings.withRetries(false).withWarnings(warning -> {}));
        } catch (IllegalArgumentException malformed) {
            return CompletableFuture.completedFuture(false);
        }
        return new RemoteCluster(new Calls(trial)).memberList(false).handle((list, failure) -> {
            trial.close();
            return failure == null && list.header().clusterId() == clusterId;
        });
    }

    private void warn(String text) {
        session.settings.warnings().accept(text);
    }
}
