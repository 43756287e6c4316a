/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.model.Member;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.digest.Quarantine;
import dev.quorate.membership.AutopilotDecision;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.feature.autopilot.decision.BootstrapDecision;
import dev.quorate.server.feature.autopilot.decision.BootstrapDecision.KnownData;
import dev.quorate.server.feature.autopilot.decision.IntactCopy;
import dev.quorate.server.feature.autopilot.decision.OldDataDecision;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Reason;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Refusal;
import dev.quorate.server.feature.autopilot.decision.RecoveryDecision.Trigger;
import dev.quorate.server.feature.autopilot.decision.WaitDecision;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Obstacle;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.timeline.Position;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the reasons of the decisions into text for people. The manual quotes many of these phrases, so that operators
 * can look them up.
 */
final class Sentences {
    static final String PEER_TLS_REMEDY =
            "give all instances https peer URLs, peer-trusted-ca-file and peer-client-cert-auth,"
                    + " see \"Change the peer URLs\" in docs/operators/autopilot.md";
    static final String KEEP_OR_GIVE_UP =
            "To keep that data, run \"quoratectl recover\" on each instance that has data, and start all seeds with"
                    + " --initial-snapshot set to the latest snapshot or to the backup directory. To give data up, move"
                    + " those backups away and stop those instances. See docs/operators/disaster-recovery.md";

    static final String ONLY_COPIES =
            "the data dir has no member, but old data that was set aside, so this instance does not count as new."
                    + " To start it as a new instance, move the whole data dir away";

    private static final String RECOVER =
            "run \"quoratectl recover\" on an instance that has data, see docs/operators/disaster-recovery.md";
    private static final String START_SEEDS = "Start the seeds that do not answer; a StatefulSet needs"
            + " podManagementPolicy: Parallel, and its Service publishNotReadyAddresses: true";
    private static final String CHECK_AGAIN =
            "If the disk fault has passed, first restart each instance with corrupt data, which then checks it again";
    private static final String ELSEWHERE =
            ". Recover another instance, or move the data dirs away and use --initial-snapshot";
    private static final String KNOWN_DATA = "a new cluster would not have the known data";

    private Sentences() {}

    // ---------------------------------------------------------------- the directory

    /** @param place the copy with that record; null for the data in place */
    static String damagedRecord(MemberConfig config, @Nullable String place) {
        if (place != null) {
            return "the file \"autopilot\" in " + place + " is damaged: move that directory to a safe place";
        }
        return "the file \"autopilot\" in data dir " + config.get(Flags.DATA_DIR)
                + " is damaged: move the data dir away if the cluster has a leader, and this instance joins again."
                + " Otherwise move only that file away, and this instance starts as the member that its log names";
    }

    static String moved(LocalInstance self) {
        Member owner = self.now().self();
        if (!self.isSeed() && self.peerUrls().equals(Flags.INITIAL_ADVERTISE_PEER_URLS.defaultValue())) {
            return belongsTo(owner, self) + "it is not in initial-cluster, and so has the default peer URL. Nothing was"
                    + " changed; list it there again, or set initial-advertise-peer-urls to "
                    + String.join(",", owner.peerUrls());
        }
        return otherUrls(owner, self)
                + (self.isSeed()
                        ? ". If a majority of the seeds has new addresses, that command finds no quorum. Then stop all"
                                + " instances, run \"quoratectl recover\" on each seed to see its log, repeat it with"
                                + " --yes on the seed with the latest log, and start that seed first"
                        : "");
    }

    static String otherName(Member owner, LocalInstance self) {
        return belongsTo(owner, self) + "start with that name and URL, or move the data dir away if it is a copy";
    }

    static String otherUrls(Member owner, LocalInstance self) {
        return belongsTo(owner, self) + "start with that URL, or first change it with \"quoratectl member update "
                + Long.toHexString(owner.id()) + " --peer-urls=" + String.join(",", self.peerUrls()) + "\"";
    }

    private static String belongsTo(Member owner, LocalInstance self) {
        return "data dir " + self.config().get(Flags.DATA_DIR) + " belongs to " + AutopilotDecision.describe(owner)
                + ", not to " + self.config().name() + " at " + String.join(",", self.peerUrls()) + ": ";
    }

    static String corruption(Throwable cause) {
        return "the data of this member is corrupt, so it joins as a new member and keeps that data: check the disk."
                + " Cause: " + damage(cause);
    }

    static String corruptionInPlace(AutopilotException notMovable, Throwable cause) {
        return "the data of this member is corrupt, and the member cannot replace itself. Nothing was changed: "
                + notMovable.getMessage() + ". Cause: " + damage(cause);
    }

    /** Returns the text of a failure without the remedy that applies only without the autopilot. */
    static String damage(Throwable cause) {
        return FailureText.of(cause).replace(". " + WalDamagedException.REMEDY, "");
    }

    static String secondCorruption(String earlierCopy, Throwable cause) {
        return "the data of this member is corrupt a second time. Check the disk, and move " + earlierCopy
                + " away to let the next startup replace the member. Cause: " + FailureText.of(cause);
    }

    static String corruptRestore(Throwable cause) {
        return "the store into which this seed restores the snapshot is corrupt. Check the disk; then stop all seeds,"
                + " move their data dirs away, and start them again. Cause: " + FailureText.of(cause);
    }

    static Problem keptData(String place, OldDataDecision decision) {
        String stops = ". Until then, a second corruption stops this member";
        return switch (decision) {
            case DELETE -> throw new IllegalArgumentException(place + " is not kept");
            case KEEP_UNTIL_CAUGHT_UP ->
                kept(
                        place,
                        "this member has not caught up, and it may be the last copy",
                        "do not delete it, and start the seeds. If they are lost for good, run \"quoratectl recover\" here");
            case KEEP_CORRUPT -> kept(place, "it is corrupt", "check the disk, and then delete that directory" + stops);
            case KEEP_CORRUPT_WITH_WRITES ->
                kept(
                        place,
                        "it may have writes that this cluster lacks, and is corrupt",
                        "check the disk, and then move that directory to a safe place" + stops);
            case KEEP_WITH_WRITES ->
                kept(
                        place,
                        "it may have writes that this cluster lacks",
                        "to read it, copy it to NEW/member and run \"quoratectl snapshot save FILE --data-dir NEW\""
                                + ". Delete it when it is no longer needed");
        };
    }

    static Problem unsettledData(String place, AutopilotException failure) {
        return kept(
                place,
                "it cannot be moved or deleted: " + failure.getMessage(),
                "remove that cause, and the autopilot tries again");
    }

    /** Names each copy that was set aside, and says whether it may be deleted. Empty if there are no copies. */
    static String spaceOfCopies(SortedMap<String, OldDataDecision> copies) {
        return copies.entrySet().stream()
                .map(
                        copy -> copy.getKey() + " holds old data of this member, which "
                                + (copy.getValue() == OldDataDecision.KEEP_UNTIL_CAUGHT_UP
                                        ? "may be deleted while the cluster has a leader, unless the cluster was restored from a backup since"
                                        : "may have writes that the cluster lacks: move it to another volume, but do not delete it"))
                .collect(Collectors.joining("; "));
    }

    static String untilThen(Optional<IntactCopy> copy) {
        return copy.map(IntactCopy::place)
                .map(place -> ", and keeps its old data in " + place)
                .orElse("");
    }

    private static Problem kept(String place, String reason, String remedy) {
        return ProblemCode.AUTOPILOT_RETAINED_DATA
                .of(place, place + " is kept, since " + reason)
                .withRemedy(remedy);
    }

    // ---------------------------------------------------------------- growth

    static String plainLearner(LocalInstance self) {
        return cannotGrow(self) + self.config().name() + " is not in initial-cluster. Nothing was changed; list it"
                + " there to keep its data, or move the data dir away to join as a learner";
    }

    static String growthWithoutFormat(LocalInstance self) {
        return cannotGrow(self) + "the other seeds need a snapshot of it. Nothing was changed; add"
                + " quorate-storage-bbolt to the class path of all instances";
    }

    static String growthWithoutCertificates(LocalInstance self) {
        return cannotGrow(self) + "it has authentication enabled, so a join needs a verified certificate. Nothing was"
                + " changed; give all instances https peer URLs, peer-trusted-ca-file and peer-client-cert-auth";
    }

    static String growthBesideData(LocalInstance self, Collection<String> holders) {
        return cannotGrow(self) + "there is data at " + String.join(" and ", holders) + " too, and stores cannot be"
                + " merged. Nothing was changed; stop the instances whose data is not wanted, move their data dirs"
                + " away, and start all instances";
    }

    static String earlierCopy(LocalInstance self, Collection<String> holders) {
        return cannotGrow(self) + "it is an earlier copy of the cluster of " + String.join(" and ", holders)
                + ". Nothing was changed; move this data dir away, and start this instance again";
    }

    private static String cannotGrow(LocalInstance self) {
        return "data dir " + self.config().get(Flags.DATA_DIR) + " holds a store that has run alone. It cannot become"
                + " a cluster, since ";
    }

    static String growthWaits(Survey survey) {
        return "all seeds, before its store becomes their cluster: " + describe(survey);
    }

    static String growthRemedy(Survey survey) {
        return survey.silences().isEmpty() ? "" : START_SEEDS;
    }

    /** @param isPlain false if the autopilot has bootstrapped the store, which then has random ids */
    static String loneStoreWithRecord(Member owner, LocalInstance self, boolean isPlain) {
        Path record = self.config().get(Flags.DATA_DIR).resolve("member").resolve(DataDir.AUTOPILOT_RECORD);
        return belongsTo(owner, self) + "it has run alone with the autopilot. To make it a cluster, "
                + (isPlain
                        ? "move the file " + record + " away, and start again"
                        : "start it with its former settings, and save a snapshot with \"quoratectl snapshot save\" or"
                                + " Maintenance.snapshot(). Then move the data dir away, and start all seeds with"
                                + " initial-snapshot set to that file");
    }

    // ---------------------------------------------------------------- the other instances

    /** Returns one phrase for each seed. */
    static String describe(Survey survey) {
        SortedMap<String, String> phrases = withoutAnswers(survey);
        survey.answers().forEach((name, answer) -> phrases.put(name, describe(answer)));
        return join(phrases, "; ");
    }

    private static SortedMap<String, String> withoutAnswers(Survey survey) {
        SortedMap<String, String> phrases = new TreeMap<>(survey.refusals());
        survey.silences().forEach((name, cause) -> phrases.put(name, "does not answer (" + cause + ")"));
        return phrases;
    }

    private static String join(SortedMap<String, String> phrases, String separator) {
        return phrases.entrySet().stream()
                .map(phrase -> phrase.getKey() + " " + phrase.getValue())
                .collect(Collectors.joining(separator));
    }

    private static String describe(Report answer) {
        Instance instance = answer.instance();
        if (answer.obstacle().kind() != Obstacle.Kind.NONE) {
            return (instance.stage() == Stage.EMPTY ? "is empty, but " : "leads, but ")
                    + answer.obstacle().text();
        } else if (instance.isMarkedCorrupt()) {
            return answer.latestEnd() == null
                    ? "has corrupt data, and waits to join again"
                    : "has failed a checksum, but its data is intact now";
        }
        return switch (instance.stage()) {
            case EMPTY -> "is empty";
            case FOUNDING -> "is founding the cluster";
            case REJOINING -> "was removed and waits to join again";
            case MEMBER ->
                "is a member, and knows the voters "
                        + instance.members().stream()
                                .filter(member -> !member.learner())
                                .map(Member::name)
                                .sorted()
                                .toList()
                        + (answer.status().copyEnd() == null ? "" : ", and has later data that it has set aside");
        };
    }

    static String unrelatedClusters(Survey survey, Instance own) {
        return "the instances have the data of different clusters: "
                + survey.inUnrelatedClusters(own).stream()
                        .map(holder -> holder.name() + " has cluster id " + Long.toHexString(holder.clusterId()))
                        .collect(Collectors.joining(", "))
                + ". Nothing was changed; move away the data dirs of the cluster that is not wanted";
    }

    static String disagreement(Survey survey, Instance own) {
        return survey.inUnrelatedClusters(own).isEmpty()
                ? "not all seeds have reported the same initial-cluster: " + describe(survey)
                : unrelatedClusters(survey, own);
    }

    static Problem noReplacement() {
        return ProblemCode.AUTOPILOT_NO_REPLACEMENT
                .of(
                        "no member can be replaced, since authentication is enabled and the peers have no verified certificates")
                .withRemedy(PEER_TLS_REMEDY);
    }

    static Problem splitBrain(Instance own, Instance other) {
        return ProblemCode.AUTOPILOT_SPLIT_BRAIN.of(
                other.name(),
                "there is a split brain: a forced recovery or a restore separates the timeline of this instance"
                        + " (cluster id " + Long.toHexString(own.clusterId()) + ") from that of " + other.name() + " ("
                        + Long.toHexString(other.clusterId()) + "), and each may have writes that the other lacks");
    }

    static String remedy(WaitDecision decision, boolean advisesCheck) {
        String remedy = remedy(decision);
        return advisesCheck ? CHECK_AGAIN + (remedy.isEmpty() ? "" : ". " + remedy) : remedy;
    }

    private static String remedy(WaitDecision decision) {
        return switch (decision) {
            case NO_ADVICE -> "";
            case SPLIT_BRAIN -> "This is a split brain: " + ProblemCode.AUTOPILOT_SPLIT_BRAIN.remedy();
            case START_SEEDS -> START_SEEDS;
            case START_SEEDS_OR_RECOVER -> START_SEEDS + ". If a majority is lost for good, " + RECOVER;
            case ONLY_REMOVED_SEEDS ->
                "No seed is a member any more, but a removed one has data. Give a seed its directory back, or "
                        + RECOVER + ". To restore a snapshot instead, first move the whole data dirs away";
            case NOTHING_RECEIVED ->
                "No seed has received any data, and a majority of the seeds has no data. Give a seed its directory"
                        + " back, or stop all seeds, move their data dirs away, and start them again";
            case MAJORITY_LOST ->
                "A majority of the seeds has no data. Give them their directories back, or " + RECOVER;
            case ONLY_SEED -> "This is the only seed. Start the other voters; if they are lost for good, " + RECOVER;
        };
    }

    // ---------------------------------------------------------------- bootstrap

    /** Returns why an empty seed objects to a bootstrap; empty if it has no objection. */
    static String objection(KnownData known) {
        if (known.callerWithData().isPresent()) {
            return "is called by " + known.callerWithData().orElseThrow().name() + ", which has data";
        } else if (known.unread()) {
            return "has not read its initial-snapshot yet";
        }
        Stream<String> exports = known.exporters().stream()
                .map(other -> "knows that " + other.name() + " "
                        + other.repair().file().describe());
        return known.backup()
                .orElse(Stream.concat(known.files().stream().map(KnownSnapshot::describe), exports)
                        .collect(Collectors.joining(" and ")));
    }

    static String operatorForBootstrap(BootstrapDecision bootstrap, Report own, Survey survey) {
        String reason = switch (bootstrap.outcome()) {
            case NO_LATEST_SNAPSHOT -> KNOWN_DATA + ": " + bootstrap.detail();
            case EMPTY_LOCATION -> "initial-snapshot has nothing to restore";
            default -> KNOWN_DATA;
        };
        if (!bootstrap.choices().isEmpty()) {
            return "an operator, since " + reason; // the choices describe the files
        }
        return "an operator, since " + reason + ": " + own.instance().name() + " " + describe(own)
                + (survey.answers().isEmpty() ? "" : "; " + describe(survey));
    }

    static String remedy(BootstrapDecision bootstrap) {
        if (bootstrap.outcome() == BootstrapDecision.Outcome.EMPTY_LOCATION) {
            return "Mount its volume, or correct the setting. To start empty, restart the seeds without initial-snapshot";
        }
        return bootstrap.choices().isEmpty()
                ? KEEP_OR_GIVE_UP
                : "Restart all seeds with one of these settings, which delete nothing. " + bootstrap.choices();
    }

    static String missingSnapshot(KnownSnapshot file) {
        return "no cluster is bootstrapped, since initial-snapshot " + file.path()
                + " does not exist: correct the setting, or mount its volume";
    }

    static String founded(BootstrapDecision bootstrap) {
        KnownSnapshot snapshot = bootstrap.snapshot();
        return "all seeds are empty"
                + (snapshot == null ? "" : ", and " + bootstrap.holder() + " " + snapshot.describe());
    }

    // ---------------------------------------------------------------- recovery

    /** Returns a whole line for each copy that was set aside. */
    static String copies(Collection<String> places) {
        return places.stream()
                .map(place -> "Old data was set aside in " + place + "\n")
                .collect(Collectors.joining());
    }

    static String listening(@Nullable IntactCopy copy) {
        return (copy == null ? "" : "using the data in " + copy.place() + "\n") + "listening for the other instances";
    }

    /** Returns a line for each instance, and a last line with the refusal or, without one, the plan. */
    static String comparison(RecoveryDecision decision, @Nullable Refusal refusal) {
        SortedMap<String, String> lines = withoutAnswers(decision.survey());
        decision.others()
                .forEach((name, other) -> lines.put(
                        name,
                        describeLog(other, decision.own())
                                + (decision.isOutvoted(other)
                                        ? ", but is outvoted, so a recovery gives up its later writes"
                                        : "")));
        lines.put(decision.own().name(), "(this instance) has " + describe(decision.end()));
        return join(lines, "\n") + "\n" + (refusal == null ? plan(decision) : refusal(refusal, decision));
    }

    private static String describeLog(Report report, Instance own) {
        Instance other = report.instance();
        Position theirs = report.latestEnd();
        if (theirs == null) {
            return describe(report) + (other.isMarkedCorrupt() ? "; a restart checks that data again" : "");
        }
        return "has " + describe(theirs) + (other.clusterId() == own.clusterId() ? "" : " in another cluster");
    }

    private static String describe(Position end) {
        return "a log up to index " + end.index() + " (term " + end.term() + ")";
    }

    private static String plan(RecoveryDecision decision) {
        return (decision.exports()
                        ? "This instance cannot vote, so a recovery writes its data to a snapshot for --initial-snapshot."
                        : "A recovery continues the cluster from this instance alone.")
                + " Writes after index " + decision.end().index()
                + " are lost, if an instance that is not listed above with its log had any.";
    }

    static String refusal(Refusal refusal, RecoveryDecision decision) {
        String name = refusal.name();
        return switch (refusal.reason()) {
            case OUTVOTED -> Quarantine.noSurvivor(decision.outvotedId());
            case OWN_LEADER -> "this instance has a leader";
            case MAJORITY_REACHABLE -> "a majority of the voters is reachable and has its data";
            case OTHER_SETTINGS ->
                "a quorum may be working, since " + describe(decision.survey())
                        + ". Give those seeds the same settings, or stop them";
            case OTHER_HAS_LEADER -> name + " has a leader";
            case OTHER_HAS_LATER_RECOVERY -> name + " has the data of a later recovery";
            case OTHER_HAS_NEWER_LOG ->
                name + " has a newer log: "
                        + (decision.trigger() == Trigger.FLAG ? "force that seed" : "recover that instance")
                        + ", or stop it to give up its last writes";
            case OTHER_CAN_VOTE -> name + " has the same log, and can vote: recover that instance";
            case OTHER_RECOVERS_TOO -> name + " has the same log, and is about to recover too";
            default -> ownDataRefusal(refusal.reason(), decision.own().repair());
        };
    }

    static String ownDataRefusal(Reason reason, Repair repair) {
        return switch (reason) {
            case NO_SNAPSHOT_FORMAT -> "a recovery needs snapshots: add quorate-storage-bbolt to the class path";
            case NO_DATA -> "this instance has no data of its present cluster" + ELSEWHERE;
            case CORRUPT -> "the data of this instance is corrupt" + ELSEWHERE;
            case ALREADY_EXPORTED ->
                "this instance " + repair.file().describe() + " already: use it with --initial-snapshot";
            case FLAG_ON_LEARNER ->
                "this instance is no seed, and only seeds vote: remove the setting here. If the quorum is lost, run"
                        + " \"quoratectl recover\"";
            case FLAG_ON_REMOVED_MEMBER ->
                "the log has the removal of this member. Remove the setting, and run \"quoratectl recover\"";
            case FLAG_ON_PARTIAL_LOG ->
                "this instance has not received the whole log of its cluster. Force another seed, or use"
                        + " --initial-snapshot";
            default -> throw new IllegalArgumentException(reason + " does not concern the data of this instance");
        };
    }

    static String exported(Path file, boolean isSeed) {
        return "Wrote " + file + "\n"
                + (isSeed
                        ? "Keep this data dir, and restart this seed with --initial-snapshot=" + file
                                + ". Start the other seeds empty: move away the data dir of each that still has one."
                        : "Learners do not see each other: run recover on each other learner of this cluster too, and choose the file of the log with the highest term, and among those the highest index.\n"
                                + "Copy it to one seed, and start the seeds with --initial-snapshot=FILE and empty data dirs."
                                + " Move away the data dir of a seed that still has one. This instance then joins by itself.");
    }

    static String forced(boolean byCommand) {
        return (byCommand ? "the recovery" : "force-new-cluster")
                + " continues with the whole log of this member, under a new cluster id."
                + " Writes that had not reached it are lost"
                + (byCommand ? "" : ". Remove the setting at the next restart");
    }
}
