/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.log.Logs;
import dev.quorate.membership.AutopilotDecision;
import dev.quorate.membership.MemberIds;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.node.SurvivorLog;
import java.util.Comparator;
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
    private volatile boolean forcing;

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
        Bytes record = store.read();
        Instance stored = record == null ? null : decode(record);
        boolean flag = config.cluster().forceNew();
        if (store.holdsData()) {
            instance = stored != null && stored.hasData() ? stored : null;
            forcing = flag && (stored == null || !stored.forceSeen());
        } else if (stored != null) {
            instance = stored;
        } else {
            drawId(store.readAside().values().stream()
                    .map(aside -> decode(aside).history())
                    .max(Comparator.comparingInt(history -> history.forks().size()))
                    .orElse(History.of(0)));
        }
        if (flag && !forcing) {
            dropForce(store.holdsData() ? "it was set at the previous start too" : "this instance has no data");
        } else if (!flag && instance != null && now().forceSeen()) {
            update(now());
        }
    }

    private Instance decode(Bytes record) {
        Instance stored = Instance.tryDecode(record);
        if (stored == null) {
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
        return forcing || (now != null && now.stage() != Stage.MEMBER);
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
            update(new Instance(member(memberId), Stage.MEMBER, History.of(clusterId), List.of(), false, "", false));
        }
    }

    /** Returns whether {@code force-new-cluster} is new at this start, and has neither acted nor been dropped. */
    boolean isForcing() {
        return forcing;
    }

    /** Continues a log alone, under a new cluster id. */
    synchronized void force(SurvivorLog log) {
        History forked = now().history().forkedAt(log, log.lastIndex(), nextId());
        Instance next =
                new Instance(member(log.memberId()), Stage.MEMBER, forked, List.of(), false, now().agreedSeeds(), true);
        store.replaceLog(next.encode(), log, log.wholeAlone());
        instance = next;
        forcing = false;
    }

    /** Records that {@code force-new-cluster} has no effect, so that it has none at a later start either. */
    synchronized void dropForce(String reason) {
        forcing = false;
        if (instance != null && !now().forceSeen()) {
            update(now());
        }
        Logs.of(LocalInstance.class)
                .atWarn()
                .addKeyValue("reason", reason)
                .log("force-new-cluster has no effect; remove it. It acts again only after a start without it");
    }

    /** Called when the id was removed from the cluster. The data stays until a leader has accepted the new id. */
    public synchronized void removed() {
        drawId(now().stage() == Stage.MEMBER ? now().history().leftBy(now().id()) : now().history());
    }

    private void drawId(History history) {
        Stage stage = history.clusterId() == 0 ? Stage.EMPTY : Stage.REJOINING;
        update(new Instance(member(nextId()), stage, history.endingAt(null), List.of(), false, "", false));
    }

    long nextId() {
        return MemberIds.ofRandom(random.getAsLong());
    }

    synchronized void enter(Stage stage, History history, List<Member> members, boolean founder) {
        update(now().in(stage, history, members, founder));
    }

    /** Records that all seeds have reported the list of this instance. */
    synchronized void agree() {
        if (!hasAgreed(now())) {
            update(now(), seeds.toString());
        }
    }

    /** Copies the forks of a fellow member. This one lacks them if it has joined without the autopilot. */
    synchronized void learnForks(History known) {
        if (known.forks().size() > now().history().forks().size()) {
            update(now().with(known.endingAt(null)));
        }
    }

    boolean hasAgreed(Instance some) {
        return some.agreedSeeds().equals(seeds.toString());
    }

    private void update(Instance next) {
        update(next, next.agreedSeeds());
    }

    private void update(Instance from, String agreedSeeds) {
        boolean forceSeen = config.cluster().forceNew() && !forcing;
        Instance next = new Instance(
                from.self(), from.stage(), from.history(), from.members(), from.founder(), agreedSeeds, forceSeen);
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
