/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.model.Member;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.autopilot.decision.IdentityDecision;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.timeline.Lineage;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings and the current record of this instance. Each change of the record is durable before another instance
 * can see it. {@link Steps} makes all changes that concern the id or the data. Thread-safe.
 */
final class LocalInstance {
    private final MemberConfig config;
    private final InitialCluster seeds;
    private final InstanceStore store;
    private volatile @Nullable Instance instance;
    private volatile boolean forcing;
    private volatile boolean growing;

    LocalInstance(MemberConfig config, InstanceStore store) {
        this.config = config;
        this.store = store;
        seeds = config.seeds();
    }

    /** Returns the record; null if the data was written without the autopilot, and its ids are not recorded yet. */
    @Nullable
    Instance stored() {
        return instance;
    }

    Instance now() {
        return Objects.requireNonNull(instance);
    }

    /** Returns whether the instance has to find a cluster, or decide on a recovery, before Raft may start. */
    boolean isWaiting() {
        Instance now = instance;
        return forcing || growing || (now != null && now.stage() != Stage.MEMBER);
    }

    /** Returns whether the record has other peer URLs than the settings. Raft must not start then. */
    boolean hasMoved() {
        Instance now = instance;
        return now != null && !IdentityDecision.areSame(now.self().peerUrls(), peerUrls());
    }

    /**
     * Returns whether {@code force-new-cluster} is pending: it was not set at the last start, and has been neither
     * carried out nor refused.
     */
    boolean isForcing() {
        return forcing;
    }

    void setForcing(boolean pending) {
        forcing = pending;
    }

    /** Sets the record in memory, for a caller that has already written it to disk or read it from there. */
    void setStored(@Nullable Instance record) {
        instance = record;
        growing = false;
    }

    /**
     * Returns whether a store of one member waits for the seeds. The record of a plain store is then in memory only.
     */
    boolean isGrowing() {
        return growing;
    }

    void setGrowing(Instance unstored) {
        growing = true;
        instance = unstored;
    }

    /**
     * Writes the next record. If {@code force-new-cluster} is set and no longer pending, the record notes that, so that
     * the flag does not act at the next start.
     */
    synchronized void write(Instance record) {
        Instance next = record.withForceSeen(config.get(Flags.FORCE_NEW_CLUSTER) && !forcing);
        store.write(next.encode());
        setStored(next);
    }

    /** Records that all seeds have reported the same list of seeds as this instance has. */
    synchronized void agree() {
        if (!hasAgreed(now())) {
            write(now().withAgreedSeeds(seeds.toString()));
        }
    }

    boolean hasAgreed(Instance some) {
        return some.agreedSeeds().equals(seeds.toString());
    }

    /**
     * Copies the forks from the lineage of another member of this cluster. This instance lacks them if it has joined
     * without the autopilot.
     */
    synchronized void learnForks(Lineage known) {
        if (known.forks().size() > now().lineage().forks().size()) {
            write(now().with(known.endingAt(null)));
        }
    }

    /** Returns this instance with its configured name and peer URLs, as a learner. */
    Member member(long id) {
        return new Member(id, config.name(), peerUrls(), List.of(), true);
    }

    List<String> peerUrls() {
        InitialCluster own = InitialCluster.of(config.name(), config.get(Flags.INITIAL_ADVERTISE_PEER_URLS));
        return own.normalized().members().getOrDefault(config.name(), List.of());
    }

    boolean isSeed() {
        return seeds.members().containsKey(config.name());
    }

    InitialCluster seeds() {
        return seeds;
    }

    MemberConfig config() {
        return config;
    }

    long electionMillis() {
        return config.get(Flags.ELECTION_TIMEOUT);
    }
}
