/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.server.embed.EmbeddedMember;
import java.net.URI;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** A member of a {@link TestCluster}. It stays the same object across restarts. Thread-safe. */
@API(status = API.Status.STABLE)
public final class TestMember {
    final TestCluster cluster;
    final String peerUrl;
    private final String name;
    private final EmbeddedMember.Builder builder;
    private volatile @Nullable EmbeddedMember running;
    private volatile @Nullable URI endpoint;

    TestMember(TestCluster cluster, String name, String peerUrl, EmbeddedMember.Builder builder) {
        this.cluster = cluster;
        this.name = name;
        this.peerUrl = peerUrl;
        this.builder = builder;
    }

    /** Returns the name in the list of members: {@code m0}, {@code m1} and so on. */
    public String name() {
        return name;
    }

    /** Returns whether the member runs, even if it is isolated. */
    public boolean isRunning() {
        return running != null;
    }

    /**
     * Returns a new client that uses only this member, like an application that embeds it or runs on its machine. It
     * shares the member's isolation, and continues after a restart.
     */
    public Quorate client() {
        return client(UnaryOperator.identity());
    }

    /** Returns a new client like {@link #client()}, with options such as the TTL or the time limit. */
    public Quorate client(UnaryOperator<QuorateBuilder> options) {
        return cluster.open(options, this);
    }

    /**
     * Returns the address for etcd clients, which stays the same across restarts.
     *
     * @throws IllegalStateException if the cluster has no endpoints
     */
    public URI endpoint() {
        URI known = endpoint;
        if (known == null) {
            throw new IllegalStateException("the cluster has no ports: add a parameter with @Endpoint to the test,"
                    + " or call endpoints() on the builder");
        }
        return known;
    }

    @Nullable
    EmbeddedMember running() {
        return running;
    }

    void launch() {
        running = builder.launch();
    }

    /** Waits until the member serves clients, and keeps its port for later starts. */
    void awaitReady() {
        EmbeddedMember member = Objects.requireNonNull(running);
        Waits.result(member.ready());
        if (endpoint == null && !member.clientUrls().isEmpty()) {
            endpoint = URI.create(member.clientUrls().get(0));
            builder.listen(member.clientUrls().get(0));
        }
    }

    /** Stops the member. In between, when no new call can reach it, the clients are made to leave it. */
    void stop(Runnable disconnect) {
        EmbeddedMember member = running;
        running = null;
        if (member != null) {
            disconnect.run();
            member.close();
        }
    }

    /** Returns the term in which the member believes that it leads; 0 if it does not. */
    long leaderTerm() {
        EmbeddedMember member = running;
        if (member == null) {
            return 0;
        }
        return member.maintenance()
                .status()
                .thenApply(status -> status.leader() == status.header().memberId() ? status.raftTerm() : 0)
                .exceptionally(stopped -> 0L)
                .join();
    }

    @Override
    public String toString() {
        return name;
    }
}
