/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.membership.AutopilotDecision;
import dev.quorate.membership.MemberIds;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** This instance: its settings and its record. Each change is durable before another instance sees it. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class LocalInstance {
    private final MemberConfig config;
    private final InitialCluster seeds;
    private final InstanceStore store;
    private final LongSupplier random;
    private volatile @Nullable Instance instance; // null while the ids are only in the log

    /**
     * Reads the record, or stores a random id in an empty directory.
     *
     * @throws AutopilotException if the directory is damaged or belongs to another instance
     */
    public LocalInstance(MemberConfig config, InstanceStore store, LongSupplier random) {
        this.config = config;
        this.store = store;
        this.random = random;
        seeds = config.seeds();
        Instance stored = read(store.read());
        if (store.holdsData()) {
            boolean current = stored != null
                    && (stored.stage() == Stage.MEMBER
                            || (stored.stage() == Stage.REJOINING
                                    && !config.cluster().forceNew()));
            instance = current ? stored : null;
        } else if (stored != null) {
            instance = stored;
        } else {
            Instance aside = read(store.readAside());
            drawId(aside == null ? 0 : aside.clusterId());
        }
    }

    private @Nullable Instance read(@Nullable Bytes record) {
        if (record == null) {
            return null;
        }
        Instance stored;
        try {
            stored = Instance.decode(record);
        } catch (RuntimeException e) {
            throw new AutopilotException(
                    "the file \"autopilot\" in data dir " + config.storage().dataDir()
                            + " is damaged: delete the data dir if the cluster has a leader, and this instance joins again");
        }
        checkOwner(stored.self());
        return stored;
    }

    private void checkOwner(Member owner) {
        boolean sameName = owner.name().isEmpty() || owner.name().equals(config.name());
        if (!sameName
                || !Set.copyOf(owner.peerUrls()).equals(Set.copyOf(member(0).peerUrls()))) {
            throw new AutopilotException("data dir " + config.storage().dataDir() + " belongs to "
                    + AutopilotDecision.describe(owner) + ", not to " + config.name() + " at "
                    + String.join(",", member(0).peerUrls())
                    + ": start with that name and URL, or delete the data dir if it is a copy");
        }
    }

    private Member member(long id) {
        InitialCluster own = InitialCluster.of(config.name(), config.peers().advertiseUrls());
        return new Member(
                id, config.name(), own.normalized().members().getOrDefault(config.name(), List.of()), List.of(), true);
    }

    /** Returns the record; null if the directory has data from a start without the autopilot. */
    public @Nullable Instance stored() {
        return instance;
    }

    /** Returns whether the instance has to pass the {@link JoinProtocol} before Raft may start. */
    public boolean isWaiting() {
        Instance now = instance;
        return now != null && now.stage() != Stage.MEMBER;
    }

    /**
     * Records the ids that Raft starts with. They are new if the log was written without the autopilot.
     *
     * @param row this member in its store; null if it is not there yet
     * @throws AutopilotException if the directory belongs to another instance
     */
    public synchronized void adopt(long memberId, long clusterId, @Nullable Member row) {
        Instance now = instance;
        if (now == null || now.id() != memberId || now.clusterId() != clusterId) {
            if (row != null) {
                checkOwner(row);
            }
            update(new Instance(member(memberId), Stage.MEMBER, clusterId, List.of(), false, ""));
        }
    }

    /** Called when the id was removed from the cluster. The data stays until a leader has accepted the new id. */
    public synchronized void removed() {
        drawId(now().clusterId());
    }

    private void drawId(long clusterId) {
        Stage stage = clusterId == 0 ? Stage.EMPTY : Stage.REJOINING;
        update(new Instance(member(nextId()), stage, clusterId, List.of(), false, ""));
    }

    long nextId() {
        return MemberIds.ofRandom(random.getAsLong());
    }

    synchronized void enter(Stage stage, long clusterId, List<Member> members, boolean founder) {
        update(now().in(stage, clusterId, members, founder));
    }

    /** Records that all seeds have reported the list of this instance. */
    synchronized void agree() {
        Instance now = now();
        if (!hasAgreed(now)) {
            update(new Instance(
                    now.self(), now.stage(), now.clusterId(), now.members(), now.founder(), seeds.toString()));
        }
    }

    boolean hasAgreed(Instance some) {
        return some.agreedSeeds().equals(seeds.toString());
    }

    private void update(Instance next) {
        store.write(next.encode());
        instance = next;
    }

    Instance now() {
        return Objects.requireNonNull(instance);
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

    InstanceStore store() {
        return store;
    }

    long electionMillis() {
        return config.consensus().electionMillis();
    }
}
