/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import dev.quorate.membership.AutopilotDecision;
import dev.quorate.membership.MemberIds;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.server.app.RestartException;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.autopilot.Repair.Step;
import dev.quorate.server.backup.KnownSnapshot;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.node.Position;
import dev.quorate.server.node.SurvivorLog;
import dev.quorate.server.runtime.MemberSettings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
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
     * @param membersAt asks the member at a peer URL for its list of members; blocks
     * @throws AutopilotException if the directory is damaged or belongs to another instance
     */
    public LocalInstance(
            MemberConfig config, InstanceStore store, LongSupplier random, Function<String, List<Member>> membersAt) {
        this.config = config;
        this.store = store;
        this.random = random;
        seeds = config.seeds();
        Bytes record = store.read();
        Instance stored = record == null ? null : decode(record);
        boolean flag = config.cluster().forceNew();
        boolean repairs = stored != null && !stored.repair().equals(Repair.NONE);
        if (store.holdsData() && !repairs) {
            instance = stored != null && stored.hasData() ? stored : null;
            forcing = flag && (stored == null || !stored.forceSeen());
        } else if (stored != null) {
            instance = stored;
        } else {
            drawId(
                    store.readAside().values().stream()
                            .map(aside -> decode(aside).history())
                            .max(Comparator.comparingInt(history -> history.clusterId() == 0
                                    ? -1
                                    : history.forks().size()))
                            .orElse(History.of(0)),
                    Repair.NONE);
        }
        if (instance != null && !hasOwnUrls(now().self().peerUrls())) {
            move(membersAt);
        }
        if (config.cluster().autopilot().initialSnapshot().isPresent() && store.holdsData() && !repairs) {
            Logs.of(LocalInstance.class).info("initial-snapshot has no effect, since this instance has data");
        }
        if (flag && !forcing) {
            dropForce(
                    store.holdsData() && !repairs
                            ? "it was set at the previous start too"
                            : "this instance has no data that it could continue");
        } else if (!flag && instance != null && now().forceSeen()) {
            update(now());
        }
    }

    private Instance decode(Bytes record) {
        Instance stored = Instance.tryDecode(record);
        if (stored == null) {
            throw new AutopilotException(
                    "the file \"autopilot\" in data dir " + config.storage().dataDir()
                            + " is damaged: move the data dir away if the cluster has a leader, and this instance joins again");
        }
        checkName(stored.self());
        return stored;
    }

    private void checkName(Member owner) {
        if (!owner.name().isEmpty() && !owner.name().equals(config.name())) {
            throw belongsTo(owner, "start with that name and URL, or move the data dir away if it is a copy");
        }
    }

    private AutopilotException belongsTo(Member owner, String remedy) {
        return new AutopilotException("data dir " + config.storage().dataDir() + " belongs to "
                + AutopilotDecision.describe(owner) + ", not to " + config.name() + " at "
                + String.join(",", member(0).peerUrls()) + ": " + remedy);
    }

    private AutopilotException otherUrls(Member owner) {
        return belongsTo(
                owner,
                "start with that URL, or first change it with \"quoratectl member update "
                        + Long.toHexString(owner.id()) + " --peer-urls="
                        + String.join(",", member(0).peerUrls()) + "\"");
    }

    private boolean hasOwnUrls(List<String> urls) {
        return Set.copyOf(urls).equals(Set.copyOf(member(0).peerUrls()));
    }

    /** Follows a change of the peer URLs. Unless the cluster knows of it, the directory may be a copy. */
    private void move(Function<String, List<Member>> membersAt) {
        Instance old = now();
        if (old.stage() == Stage.EMPTY || old.stage() == Stage.REJOINING) {
            drawId(old.history(), old.repair());
            return;
        }
        List<List<String>> known = old.stage() == Stage.MEMBER ? urlsInCluster(old.id(), membersAt) : List.of();
        if (known.stream().anyMatch(this::hasOwnUrls)) {
            update(old, member(old.id()), old.agreedSeeds());
        } else if (isSeed() || (known.size() > 1 && addresses(old.self()).equals(addresses(member(0))))) {
            throw otherUrls(old.self()); // no learner can join while the seeds move to https
        } else {
            Logs.of(LocalInstance.class).warn("the peer URL of this learner has changed, so it joins as a new member");
            removed();
        }
    }

    private static Set<String> addresses(Member member) {
        return member.peerUrls().stream()
                .map(url -> url.substring(url.indexOf(':')))
                .collect(Collectors.toSet());
    }

    /**
     * Returns the peer URLs of a member in its log, and then at each peer that lists it. The leader calls a new URL at
     * once, so the update may have missed that log.
     */
    private List<List<String>> urlsInCluster(long id, Function<String, List<Member>> membersAt) {
        SurvivorLog log = store.readLog();
        Map<Long, List<String>> logged = log == null ? Map.of() : log.peerUrls();
        List<List<String>> known = new ArrayList<>(List.of(logged.getOrDefault(id, List.of())));
        Set<String> peers = new LinkedHashSet<>();
        logged.values().forEach(peers::addAll);
        seeds.members().values().forEach(peers::addAll);
        now().members().forEach(row -> peers.addAll(row.peerUrls()));
        peers.removeAll(now().self().peerUrls());
        peers.removeAll(member(id).peerUrls());
        for (String url : peers) {
            if (known.stream().noneMatch(this::hasOwnUrls)) {
                membersAt.apply(url).stream().filter(row -> row.id() == id).forEach(row -> known.add(row.peerUrls()));
            }
        }
        return known;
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

    /** Returns whether {@link RepairSteps} has work to do. */
    public boolean hasRepair() {
        Instance now = instance;
        Step step = now == null ? Step.NONE : now.repair().step();
        return step == Step.BUMP || step == Step.EXPORT || (step == Step.RESTORE && now().stage() == Stage.MEMBER);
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
                checkName(row);
                if (!hasOwnUrls(row.peerUrls())) {
                    throw otherUrls(row);
                }
            }
            update(fresh(memberId, Stage.MEMBER, History.of(clusterId), Repair.NONE));
        }
    }

    /** Returns whether {@code force-new-cluster} is new at this start, and has neither acted nor been dropped. */
    boolean isForcing() {
        return forcing;
    }

    /** Continues a log alone, under a new cluster id. */
    synchronized void force(SurvivorLog log, Repair repair) {
        History forked = now().history().forkedAt(log, log.lastIndex(), nextId());
        Instance next = new Instance(
                member(log.memberId()),
                Stage.MEMBER,
                forked,
                List.of(),
                false,
                now().agreedSeeds(),
                config.cluster().forceNew(),
                repair);
        store.backupHistory().forkAt(Position.of(log, log.lastIndex()));
        store.replaceLog(next.encode(), log, log.wholeAlone());
        instance = next;
        forcing = false;
    }

    synchronized void skipRevisions(long last, long next) {
        update(now().with(now().history().skipping(last, next)));
    }

    /** Ends a repair with a log that begins at the store. */
    synchronized void restartLog(SurvivorLog log) {
        Instance next = now().with(Repair.NONE);
        store.replaceLog(next.encode(), log, log.log());
        instance = next;
    }

    /** Gives up the id, since the store is about to get entries that may not be committed. */
    synchronized void export() {
        leave(Repair.of(Step.EXPORT));
    }

    synchronized void exported(KnownSnapshot file) {
        drawId(History.of(0), new Repair(Step.EXPORTED, file));
    }

    /**
     * Gives up the id if a failure shows that the data is corrupt, and other members can replace it.
     *
     * @return the failure to report
     */
    public synchronized Throwable onFailure(Throwable cause) {
        Instance now = instance;
        if (now == null
                || !ChecksumException.isIn(cause)
                || !now.hasData()
                || now.repair().step() == Step.RESTORE
                || now.repair().step() == Step.CORRUPT
                || !new MemberSettings(0, 0, config).isReplaceable()) {
            return cause;
        }
        for (Map.Entry<String, Bytes> aside : store.readAside().entrySet()) {
            Instance old = Instance.tryDecode(aside.getValue());
            if (old != null && old.repair().step() == Step.CORRUPT) {
                return new AutopilotException(
                        "the data of this member is corrupt a second time. Check the disk, and move " + aside.getKey()
                                + " away to let the next startup replace the member. Cause: " + FailureText.of(cause));
            }
        }
        forcing = false;
        leave(Repair.of(Step.CORRUPT));
        return new RestartException(
                "the data of this member is corrupt, so it joins as a new member and keeps that data: check the disk. Cause: "
                        + FailureText.of(cause).replace(". " + WalDamagedException.REMEDY, ""));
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
        Step step = now().repair().step();
        leave(step == Step.CORRUPT || step == Step.EXPORTED ? now().repair() : Repair.NONE);
    }

    private void leave(Repair repair) {
        drawId(now().stage() == Stage.MEMBER ? now().history().leftBy(now().id()) : now().history(), repair);
    }

    private void drawId(History history, Repair repair) {
        update(fresh(
                nextId(), history.clusterId() == 0 ? Stage.EMPTY : Stage.REJOINING, history.endingAt(null), repair));
    }

    private Instance fresh(long id, Stage stage, History history, Repair repair) {
        return new Instance(member(id), stage, history, List.of(), false, "", false, repair);
    }

    long nextId() {
        return MemberIds.ofRandom(random.getAsLong());
    }

    synchronized void enter(Stage stage, History history, List<Member> members, boolean founder, Repair repair) {
        update(now().in(stage, history, members, founder).with(repair));
    }

    /** Records that all seeds have reported the list of this instance. */
    synchronized void agree() {
        if (!hasAgreed(now())) {
            update(now(), now().self(), seeds.toString());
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
        update(next, next.self(), next.agreedSeeds());
    }

    private void update(Instance from, Member owner, String agreedSeeds) {
        boolean forceSeen = config.cluster().forceNew() && !forcing;
        Instance next = new Instance(
                owner,
                from.stage(),
                from.history(),
                from.members(),
                from.founder(),
                agreedSeeds,
                forceSeen,
                from.repair());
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
