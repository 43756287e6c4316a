/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.RestartException;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.membership.MemberIds;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.autopilot.decision.BootstrapDecision;
import dev.quorate.server.feature.autopilot.decision.IdentityDecision;
import dev.quorate.server.feature.autopilot.decision.IntactCopy;
import dev.quorate.server.feature.autopilot.decision.OldDataDecision;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Repair.Step;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Carries out the decisions that change the id or the data of this instance. Thread-safe.
 *
 * <p>Why no step loses a write, even if the process ends in the middle of it:
 *
 * <ul>
 *   <li>Giving up an id writes only the record. The data stays in place.
 *   <li>{@link #join} and {@link #enterFounding} move the old data aside by one rename, together with its record. They
 *       delete it only if its log {@linkplain SurvivorLog#isUnused is unused}.
 *   <li>{@link #beginExport} may swap a copy with the data in place, and keeps both.
 *   <li>{@link #force} and {@link #grow} replace the WAL by one with all entries that the store has not made durable.
 *   <li>{@link #restartLog} replaces the WAL only after {@link RepairSteps} has made all of it durable in the store.
 *   <li>{@link #settleOldData} deletes a copy only if {@link OldDataDecision} proves that the cluster has its writes.
 * </ul>
 *
 * <p>Reading the log opens the store as any startup does, which completes an interrupted installation of a snapshot.
 */
final class Steps {
    private static final Logger LOG = Logs.of(Steps.class);

    private final LocalInstance self;
    private final MemberConfig config;
    private final InstanceStore store;
    private final Actions actions;
    private final Autopilot.Ports ports;

    Steps(LocalInstance self, Autopilot.Ports ports) {
        this.self = self;
        this.ports = ports;
        config = self.config();
        store = ports.store();
        actions = ports.actions();
    }

    // ---------------------------------------------------------------- start

    /** Reads the record, or stores a random id in an empty directory. */
    void open() {
        Bytes record = store.read();
        Instance stored = record == null ? null : decode(null, record);
        boolean flag = config.get(Flags.FORCE_NEW_CLUSTER);
        boolean usable = store.holdsData()
                && (stored == null || stored.repair().equals(Repair.NONE))
                && (flag || !holdsUnusedLog(stored));
        if (usable) { // a record that knows of no data is outdated: the member has since run without the autopilot
            self.setStored(stored != null && stored.hasData() ? stored : null);
            self.setForcing(flag && (stored == null || !stored.forceSeen()));
        } else if (stored != null) {
            self.setStored(stored);
        } else {
            List<Instance> copies = store.readAside().entrySet().stream()
                    .map(copy -> decode(copy.getKey(), copy.getValue()))
                    .toList();
            Lineage lineage = IdentityDecision.withoutRecord(copies);
            if (!copies.isEmpty()) {
                LOG.atWarn().addKeyValue("copies", store.readAside().keySet()).log(Sentences.ONLY_COPIES);
            }
            drawId(lineage, lineage.clusterId() == 0 ? IdentityDecision.exportAmong(copies) : Repair.NONE);
        }
        if (self.hasMoved() && !move(self.now())) {
            self.setForcing(false); // only quoratectl recover may continue a cluster at new addresses
            return;
        }
        if (config.get(Flags.INITIAL_SNAPSHOT).isPresent()
                && (usable || self.now().hasData())) {
            LOG.info("initial-snapshot has no effect, since this instance has data");
        }
        if (flag && !self.isForcing()) {
            dropForce(
                    usable
                            ? "it was set at the previous start too"
                            : "this instance has no data that it could continue");
        } else if (!flag && self.stored() != null && self.now().forceSeen()) {
            self.write(self.now());
        }
    }

    /**
     * Returns whether a start without the autopilot has left only its bootstrap entries. Such an instance counts as
     * empty: as a member, it would bootstrap a cluster without asking whether a seed has data.
     */
    private boolean holdsUnusedLog(@Nullable Instance record) {
        boolean isEmpty = record == null
                || (record.stage() == Stage.EMPTY && record.repair().equals(Repair.NONE));
        SurvivorLog log =
                isEmpty && config.get(Flags.INITIAL_CLUSTER_STATE) == Flags.ClusterState.NEW ? store.readLog() : null;
        return log != null && !MemberIds.isRandom(log.memberId()) && log.isUnused() && !holdsKeys();
    }

    /** A store can have keys that are not from its log, if a restored file was copied over it. */
    private boolean holdsKeys() {
        return store.withStore((engine, log) -> {
            try (Cursor rows = engine.scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
                return rows.next();
            }
        });
    }

    private Instance decode(@Nullable String place, Bytes record) {
        Instance stored = Instance.tryDecode(record);
        if (stored == null) {
            throw new AutopilotException(Sentences.damagedRecord(config, place));
        }
        if (place == null && stored.stage() == Stage.MEMBER && !stored.name().equals(config.name())) {
            refuseLoneStore(stored);
        }
        checkName(stored.self());
        return stored;
    }

    /** Names the way to a cluster for a store that would grow, had it never run with the autopilot. */
    private void refuseLoneStore(Instance stored) {
        boolean hasDefaults = stored.name().equals(MemberConfig.DEFAULTS.name())
                || stored.self().peerUrls().equals(Flags.INITIAL_ADVERTISE_PEER_URLS.defaultValue());
        SurvivorLog log = hasDefaults ? store.readLog() : null;
        if (log != null && log.peerUrls().keySet().equals(Set.of(stored.id()))) {
            throw new AutopilotException(Sentences.loneStoreWithRecord(stored.self(), self, log.isPlain()));
        }
    }

    private void checkName(Member owner) {
        if (!owner.name().isEmpty() && !owner.name().equals(config.name())) {
            throw new AutopilotException(Sentences.otherName(owner, self));
        }
    }

    /**
     * Adapts the record to changed peer URLs. Returns false if the change is not allowed, in which case the startup
     * asks the seeds before it exits.
     */
    private boolean move(Instance old) {
        SurvivorLog log = old.stage() == Stage.MEMBER ? store.readLog() : null;
        Map<Long, List<String>> logged = log == null ? Map.of() : log.peerUrls();
        List<String> inLog = logged.getOrDefault(old.id(), List.of());
        boolean asks = old.stage() == Stage.MEMBER && !IdentityDecision.areSame(inLog, self.peerUrls());
        List<Member> atPeers = asks ? rowsAtPeers(old, logged.values()) : List.of();
        boolean mayVote = self.isSeed() || IdentityDecision.mayVote(old, log, atPeers);
        switch (IdentityDecision.afterMove(old, self.peerUrls(), mayVote, inLog, atPeers)) {
            case KEEP -> self.write(old.withSelf(self.member(old.id())));
            case GIVE_UP -> {
                if (old.stage() == Stage.EMPTY || old.stage() == Stage.REJOINING) {
                    drawId(old.lineage(), old.repair());
                } else {
                    LOG.warn("the peer URL of this learner has changed, so it joins as a new member");
                    leave();
                }
            }
            case STOP -> {
                return false;
            }
        }
        return true;
    }

    /**
     * Asks the peers how they list this member. After a {@code member update}, the leader switches to the new URL at
     * once, so the entry with the update may never have reached this member's log.
     */
    private List<Member> rowsAtPeers(Instance old, Collection<List<String>> logged) {
        Set<String> peers = new LinkedHashSet<>();
        logged.forEach(peers::addAll);
        self.seeds().members().values().forEach(peers::addAll);
        old.members().forEach(row -> peers.addAll(row.peerUrls()));
        peers.removeAll(old.self().peerUrls());
        peers.removeAll(self.peerUrls());
        List<Member> known = new ArrayList<>();
        for (String url : peers) {
            if (known.stream().noneMatch(row -> IdentityDecision.areSame(row.peerUrls(), self.peerUrls()))) {
                ports.network().membersAt(url).stream()
                        .filter(row -> row.id() == old.id())
                        .forEach(known::add);
            }
        }
        return known;
    }

    /**
     * Records the ids of the log. The record lacks them if the log was written without the autopilot.
     *
     * @param row this member's row in the member list of its store; null if the store has none yet
     * @throws AutopilotException if the directory belongs to another instance
     */
    void adopt(long memberId, long clusterId, @Nullable Member row) {
        Instance now = self.stored();
        if (now != null && now.id() == memberId && now.clusterId() == clusterId) {
            return;
        }
        if (row != null) {
            checkName(row);
            if (!IdentityDecision.areSame(row.peerUrls(), self.peerUrls())) {
                throw new AutopilotException(Sentences.otherUrls(row, self));
            }
        }
        self.write(memberOf(memberId, Lineage.of(clusterId)));
    }

    private Instance memberOf(long memberId, Lineage lineage) {
        return new Instance(self.member(memberId), Stage.MEMBER, lineage, List.of(), false, "", false, Repair.NONE);
    }

    // ---------------------------------------------------------------- growth

    /** All plain stores have the same ids. This one reports random ones, so that two of them are unrelated. */
    void beginGrowth() {
        self.setGrowing(memberOf(nextId(), Lineage.of(nextId())));
    }

    /**
     * Continues a plain store as the only voter of a new cluster. The lineage has no fork, since a fork would make
     * every plain store look like an ancestor.
     */
    void grow(SurvivorLog log) {
        Instance next = memberOf(log.memberId(), Lineage.of(nextId()));
        store.timeline().set(store.timeline().get().forkAt(log.positionOf(log.lastIndex())));
        store.replaceLog(next.encode(), log, log.wholeAlone(self.peerUrls()));
        self.setStored(next);
        actions.report(Actions.Kind.GROW, Long.toHexString(next.clusterId()), "all other seeds are empty");
    }

    // ---------------------------------------------------------------- bootstrap and join

    /** Stores a new cluster of all seeds. */
    void found(BootstrapDecision bootstrap, Survey survey) {
        KnownSnapshot snapshot = bootstrap.snapshot();
        List<Member> founders = bootstrap.founders(Stream.concat(Stream.of(self.now()), survey.instances()));
        long clusterId = nextId();
        enterFounding(clusterId, founders, snapshot == null ? Repair.NONE : new Repair(Step.RESTORE, snapshot));
        actions.report(Actions.Kind.FOUND, Long.toHexString(clusterId), Sentences.founded(bootstrap));
    }

    void enterFounding(long clusterId, List<Member> founders, Repair repair) {
        setAside(null);
        // After a restore, the log begins with a snapshot instead of the entries that add the founders.
        boolean logsFounders = repair.equals(Repair.NONE);
        self.write(self.now().in(Stage.FOUNDING, Lineage.of(clusterId), founders, logsFounders, repair));
    }

    /** Makes a founder a member. Only the voter of a restored cluster restores the snapshot. */
    void startAsFounder() {
        self.agree();
        Instance own = self.now();
        Repair due = own.votes() ? own.repair() : Repair.NONE;
        self.write(own.in(Stage.MEMBER, own.lineage(), own.members(), own.founder(), due));
    }

    /**
     * Enters the cluster of a member that lists this instance.
     *
     * @param logEnd the last write in the old log, if the cluster has been recovered since that log was written. If it
     *     is null after a recovery, the old data is never deleted
     */
    void join(Instance member, @Nullable Position logEnd) {
        setAside(logEnd);
        self.agree(); // a leader adds a member only after all seeds have agreed
        Lineage lineage = member.lineage().endingAt(null);
        self.write(self.now().in(Stage.MEMBER, lineage, member.members(), false, Repair.NONE));
    }

    private void setAside(@Nullable Position logEnd) {
        if (!store.holdsData()) {
            return;
        }
        Instance own = self.now();
        if (holdsUnusedLog(own)) {
            Set<String> earlier = Set.copyOf(store.readAside().keySet());
            store.setAside(own.id(), false);
            store.readAside().keySet().stream()
                    .filter(place -> !earlier.contains(place))
                    .forEach(store::deleteAside);
            LOG.info("deleted the log of an earlier start without the autopilot, which had no votes and no writes");
            return;
        }
        if (logEnd != null && own.stage() == Stage.REJOINING) {
            self.write(own.with(own.lineage().endingAt(logEnd))); // OldDataDecision compares this end with the fork
        }
        boolean isNeverDeleted = own.isMarkedCorrupt() || own.repair().step() == Step.EXPORTED;
        store.setAside(own.id(), isNeverDeleted);
        actions.report(Actions.Kind.SET_ASIDE, config.name(), "this member was removed, and joins again");
    }

    /** Deletes or retains a copy that was set aside. Returns its place afterwards; empty if it is deleted. */
    Optional<String> settleOldData(String place, OldDataDecision decision) {
        if (decision != OldDataDecision.DELETE) {
            return Optional.of(decision == OldDataDecision.KEEP_UNTIL_CAUGHT_UP ? place : store.retain(place));
        }
        store.deleteAside(place);
        actions.report(Actions.Kind.DELETE_OLD_DATA, config.name(), "the new member has caught up");
        return Optional.empty();
    }

    // ---------------------------------------------------------------- giving up the id

    /** Gives up an id that its cluster no longer has. A mark of corruption and a finished export stay in the record. */
    void leave() {
        synchronized (self) {
            Repair repair = self.now().repair();
            giveUpId(
                    switch (repair.step()) {
                        case CORRUPT -> Repair.of(Step.CORRUPT);
                        case EXPORTED -> repair;
                        default -> Repair.NONE;
                    });
        }
    }

    /** Marks the data as corrupt, if the member can be replaced. Returns the failure to report. */
    Throwable afterChecksumFailure(Throwable cause) {
        // Read before taking the lock, to avoid a deadlock: a repair takes that lock while it holds the store.
        Optional<String> earlier = corruptCopy();
        synchronized (self) {
            Instance own = self.stored();
            if (own == null || self.isGrowing()) {
                return cause;
            }
            boolean hasOtherSeed = new MemberSettings(0, 0, config).isReplaceable();
            return switch (IdentityDecision.afterChecksumFailure(own, hasOtherSeed, earlier.isPresent())) {
                case KEEP ->
                    own.repair().step() == Step.RESTORE
                            ? new AutopilotException(Sentences.corruptRestore(cause))
                            : cause;
                case STOP -> new AutopilotException(Sentences.secondCorruption(earlier.orElseThrow(), cause));
                case GIVE_UP -> markCorrupt(own, cause);
            };
        }
    }

    private Throwable markCorrupt(Instance own, Throwable cause) {
        try {
            store.checkMovable();
        } catch (AutopilotException e) {
            return new AutopilotException(Sentences.corruptionInPlace(e, cause));
        }
        self.setForcing(false);
        giveUpId(new Repair(Step.CORRUPT, null, own.stage() == Stage.MEMBER ? own.encode() : Bytes.EMPTY));
        return new RestartException(Sentences.corruption(cause));
    }

    /** Removes the mark of corruption, and makes the instance the member that it was before. */
    void takeIdBack() {
        Instance former = Objects.requireNonNull(self.now().former());
        self.write(former.with(self.now().lineage().leftBy(0).endingAt(null)));
        LOG.atWarn()
                .addKeyValue("local-member-id", Long.toHexString(former.id()))
                .log("this member takes its id back, since its data is intact and its cluster has no leader");
    }

    private Optional<String> corruptCopy() {
        return store.readAside().entrySet().stream()
                .filter(copy ->
                        Stream.ofNullable(Instance.tryDecode(copy.getValue())).anyMatch(Instance::isMarkedCorrupt))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private void giveUpId(Repair repair) {
        Instance own = self.now();
        drawId(own.stage() == Stage.MEMBER ? own.lineage().leftBy(own.id()) : own.lineage(), repair);
    }

    private void drawId(Lineage lineage, Repair repair) {
        self.write(Instance.withNewId(self.member(nextId()), lineage, repair));
    }

    private long nextId() {
        return MemberIds.ofRandom(ports.random().getAsLong());
    }

    // ---------------------------------------------------------------- recovery

    /**
     * Continues a log as its only voter, under a new cluster id.
     *
     * @param raisesRevision false for {@code force-new-cluster}, which keeps the revision as etcd does
     */
    void force(SurvivorLog log, boolean raisesRevision, Survey survey) {
        Lineage forked = store.timeline().fork(self.now().lineage(), log.forkAfter(log.lastIndex()), nextId());
        Instance next = new Instance(
                self.member(log.memberId()),
                Stage.MEMBER,
                forked,
                List.of(),
                false,
                self.now().agreedSeeds(),
                config.get(Flags.FORCE_NEW_CLUSTER),
                raisesRevision ? Repair.of(Step.BUMP) : Repair.NONE);
        store.replaceLog(next.encode(), log, log.wholeAlone(self.peerUrls()));
        self.setStored(next);
        self.setForcing(false);
        String former = Long.toHexString(log.clusterId());
        actions.report(
                Actions.Kind.FORCE,
                Long.toHexString(next.clusterId()),
                "no quorum of cluster " + former + " is reachable");
        LOG.atWarn()
                .addKeyValue("former-cluster-id", former)
                .addKeyValue("last-index", log.lastIndex())
                .addKeyValue("seeds", Sentences.describe(survey))
                .log(Sentences.forced(raisesRevision));
    }

    /** Records that {@code force-new-cluster} has no effect, so that it has none at a later start either. */
    void dropForce(String reason) {
        self.setForcing(false);
        if (self.stored() != null && !self.now().forceSeen()) {
            self.write(self.now());
        }
        LOG.atWarn()
                .addKeyValue("reason", reason)
                .log("force-new-cluster has no effect; remove it. It acts again only after a start without it");
    }

    void skipRevisions(long last, long next) {
        self.write(self.now().with(self.now().lineage().skipping(last, next)));
    }

    /**
     * Ends a repair: replaces the WAL by a log that begins at the store's applied index, and clears the repair in the
     * record.
     */
    void restartLog(SurvivorLog log) {
        Instance next = self.now().with(Repair.NONE);
        store.replaceLog(next.encode(), log, log.log());
        self.setStored(next);
    }

    /**
     * Gives up the id before an export, since the store is about to get entries that may not be committed.
     *
     * @param copy the data to export; null for the data in place
     */
    void beginExport(@Nullable IntactCopy copy) {
        if (copy == null || copy.place() == null) {
            giveUpId(Repair.of(Step.EXPORT));
            return;
        }
        Instance next = Instance.withNewId(self.member(nextId()), copy.lineage(), Repair.of(Step.EXPORT));
        store.bringBack(copy.place(), next.encode());
        self.setStored(next);
    }

    void endExport(KnownSnapshot file) {
        drawId(Lineage.of(0), new Repair(Step.EXPORTED, file));
    }
}
