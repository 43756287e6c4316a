/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.Member;
import dev.quorate.api.problem.Blame;
import dev.quorate.api.problem.DataOrigin;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds members whose answers contradict each other. */
final class Agreement {
    static final String SETTING = "quorate_setting_info";
    static final String CHOOSE =
            "stop the clients' writes, do not reconnect separate sides, and delete nothing: each side may have writes that the other"
                    + " lacks. Save a snapshot of each (of an outvoted member, an export), and choose one as"
                    + " docs/operators/disaster-recovery.md#members-disagree describes. Then replace the members of the"
                    + " other side or, if the chosen side has no quorum, restore all members from its snapshot";

    private static final String SAME =
            "give all members the same value, restarting one at a time. For a limit or a retention, choose the largest";

    private static final String SAME_HISTORY =
            "only the leader's value applies, and a shorter retention discards history for good. Give all members the value"
                    + " that keeps the most, restarting one at a time; 0 keeps all history. Before you choose a shorter"
                    + " one, save a snapshot";

    private final Survey survey;
    private final Findings findings;

    Agreement(Survey survey) {
        this.survey = survey;
        findings = survey.findings;
    }

    /** Reports a split brain, and returns whether there is one: separate clusters that have the same cluster id. */
    boolean findsSplit(List<Source> sources) {
        List<Source> reading = sources.stream()
                .filter(one -> one.reads() && row(one, one.id()).isPresent())
                .toList();
        List<Source> split = reading.stream()
                .filter(one -> reading.stream().anyMatch(other -> areSeparate(one, other)))
                .toList();
        String sides = split.stream()
                .map(one -> Source.plain(one.address()) + " has the members "
                        + one.members().stream().map(Member::name).toList() + " and revision " + one.revision())
                .collect(Collectors.joining("; "));
        split.forEach(one -> findings.problem(
                Check.ENDPOINTS,
                one.address(),
                "there is a split brain: separate clusters have the same id, and each accepts writes. " + sides,
                choose()));
        return !split.isEmpty();
    }

    /** Returns whether two members are in separate clusters. On a database, their lists may just be incomplete. */
    private boolean areSeparate(Source one, Source other) {
        if (one.id() == other.id()) {
            return !row(one, one.id())
                    .map(Member::clientUrls)
                    .equals(row(other, one.id()).map(Member::clientUrls));
        }
        boolean unknown = !one.lists(other.id());
        boolean unlisted = !other.lists(one.id());
        return findings.database ? unknown && unlisted && one.leader() != other.leader() : unknown || unlisted;
    }

    private String choose() {
        return findings.database
                ? "first save a snapshot of each instance, since an instance discards its data when it changes servers."
                        + " Compare them, stop the instances with the wrong data, and let all URLs lead to one primary."
                        + " If they already did, start new instances only after the others have logged two snapshots"
                : CHOOSE;
    }

    private static Optional<Member> row(Source source, long id) {
        return source.members().stream().filter(member -> member.id() == id).findFirst();
    }

    /**
     * Compares the revisions and hashes of the members. Returns the members that are known to have the same data, or an
     * empty set if any member differs.
     *
     * @param revision the highest revision that the members reported at first. Each member has made a linearizable read
     *     since, so one with a lower revision has different data
     */
    Set<Long> data(long revision) {
        if (writesDiffer()) {
            return Set.of();
        }
        Map<Long, Long> revisions = new LinkedHashMap<>();
        survey.reached.forEach((id, source) -> revisions.put(id, source.revision()));
        revisions.values().removeIf(one -> one == 0);
        if (revisions.values().stream().noneMatch(one -> one < revision)) {
            return hashes();
        }
        String all = revisions.entrySet().stream()
                .map(one -> survey.name(one.getKey()) + " has " + one.getValue())
                .collect(Collectors.joining(", "));
        revisions
                .keySet()
                .forEach(id -> findings.problem(
                        Check.HASHES,
                        survey.name(id),
                        "their data differs: after the same log, they have different revisions (" + all + ")",
                        choose()));
        survey.reached.values().forEach(source -> source.gaps().remove(Check.HASHES));
        return Set.of();
    }

    /**
     * Reports the verdicts and differences that the members have saved, and returns whether there is anything. It
     * advises replacing a member only if a majority disagrees with it, and each difference involves it. All members
     * must also have one revision, and its peers a quorum and one hash.
     */
    private boolean writesDiffer() {
        Map<Long, List<Problem>> reports = new LinkedHashMap<>();
        survey.reached
                .keySet()
                .forEach(
                        id -> reports.put(id, survey.take(id, ProblemCode.HASHES_MINORITY, ProblemCode.HASHES_DIFFER)));
        List<Problem> all = reports.values().stream().flatMap(List::stream).toList();
        if (all.isEmpty()) {
            return false;
        }
        survey.reached.values().forEach(source -> source.gaps().remove(Check.HASHES, EtcdError.FUTURE_REV.text()));
        for (Problem verdict : all) {
            if (ProblemCode.HASHES_MINORITY.is(verdict) && verdict.subject().matches("[0-9a-f]{1,16}")) {
                long odd = Long.parseUnsignedLong(verdict.subject(), 16);
                Source source = survey.reached.get(odd);
                boolean alone = reports.entrySet().stream()
                        .allMatch(own -> own.getValue().stream()
                                .allMatch(one -> one.subject().equals(verdict.subject())
                                        || (own.getKey() == odd && ProblemCode.HASHES_DIFFER.is(one))));
                if (alone
                        && isLevel()
                        && source != null
                        && source.revision() != 0
                        && survey.hasQuorumWithout(odd)
                        && haveOneHashWithout(odd)
                        && hashesPermitReplacing(odd)) {
                    findings.problem(Check.HASHES, survey.name(odd), verdict.cause(), saveAndReplace(odd));
                    return true;
                }
            }
        }
        reports.forEach((id, own) ->
                own.forEach(one -> findings.problem(Check.HASHES, survey.name(id), one.cause(), unlessLate(CHOOSE))));
        return true;
    }

    /** Returns whether all hashes are equal, or a majority with independent data has another hash than a member. */
    private boolean hashesPermitReplacing(long id) {
        Blame blame = blame();
        Set<Blame.Hash> hashes = Set.copyOf(blame.hashes().values());
        return hashes.stream()
                .map(blame::membersWith)
                .anyMatch(side -> side.contains(id) ? hashes.size() == 1 : blame.isMajority(side, id));
    }

    /** Returns whether all other voters that were reached have given the same hash. A missing one is unknown. */
    private boolean haveOneHashWithout(long id) {
        List<Source> others = survey.members.values().stream()
                .filter(one -> !one.learner() && one.id() != id)
                .flatMap(one -> Stream.ofNullable(survey.reached.get(one.id())))
                .toList();
        Blame.Hash first = others.isEmpty() ? null : others.get(0).hash();
        return first != null && others.stream().map(Source::hash).allMatch(one -> one != null && one.matches(first));
    }

    /** Returns whether all members that have reported a revision have the same one. */
    private boolean isLevel() {
        return survey.reached.values().stream()
                        .map(Source::revision)
                        .filter(one -> one != 0)
                        .distinct()
                        .count()
                == 1;
    }

    /** Reports each member whose hash is not shared by a majority of the members that it can be compared with. */
    private Set<Long> hashes() {
        Map<Long, Blame.Hash> hashes = blame().hashes();
        Set<Long> agreeing = new HashSet<>();
        List<Long> differing = new ArrayList<>();
        hashes.forEach((id, own) -> {
            List<Blame.Hash> peers =
                    hashes.values().stream().filter(own::isComparable).toList();
            long equal = peers.stream().filter(own::matches).count();
            if (peers.size() == 1) {
                findings.unchecked(Check.HASHES, survey.name(id), "no other member gave a comparable hash");
            } else {
                (2 * equal <= peers.size() ? differing : agreeing).add(id);
            }
        });
        // Advise replacing a member only if all members have the same revision. While clients write, the check in
        // data() can miss a member whose data is older or newer than that of the majority.
        boolean level = isLevel();
        for (long id : differing) {
            boolean outvoted = !findings.database
                    && level
                    && differing.size() == 1
                    && !blame().majorityAgainst(id).isEmpty()
                    && survey.hasQuorumWithout(id);
            findings.problem(
                    Check.HASHES,
                    survey.name(id),
                    "its keys differ from those of other members",
                    outvoted ? saveAndReplace(id) : unlessLate(choose()));
        }
        return differing.isEmpty() ? agreeing : Set.of();
    }

    /** A majority can have copied wrong data, so the operator compares the keys first. */
    private String saveAndReplace(long id) {
        return "save its keys as docs/operators/disaster-recovery.md#save-and-compare-keys describes,"
                + " and compare them with another member's, since it may have a write that the others lack,"
                + " or the only right value. If the others are right, replace it: " + survey.replacement(id);
    }

    /** Prepends the advice to retry if metrics have timed out, since their data origins may prove a majority. */
    private String unlessLate(String remedy) {
        return survey.reached.values().stream()
                        .anyMatch(one -> Source.LATE.equals(one.gaps().get(Check.SETTINGS)))
                ? "first repeat this command with a larger --command-timeout. If it advises nothing else, " + remedy
                : remedy;
    }

    /** Omits the verdicts, since {@link #writesDiffer} advises no replacement if there are several or lifted ones. */
    private Blame blame() {
        Map<Long, Blame.Hash> hashes = new TreeMap<>();
        survey.reached.forEach((id, source) -> hashes.computeIfAbsent(id, first -> source.hash()));
        Map<Long, DataOrigin> origins = new TreeMap<>();
        survey.reached.forEach((id, source) -> DataOrigin.parse(source.metrics().label(DataOrigin.GAUGE, "origin"))
                .ifPresent(origin -> origins.put(id, origin)));
        return new Blame(survey.members.size(), hashes, origins, Set.of(), Map.of());
    }

    /**
     * Reports each setting that differs between members, and returns the sources that reject a token which another
     * member accepts. That also finds different shared secrets, which no member shows.
     */
    List<Source> settings(List<Source> sources) {
        List<Source> members = sources.stream()
                .filter(one -> survey.members.containsKey(one.id()))
                .toList();
        Map<String, Map<String, String>> flags = new TreeMap<>();
        Map<String, Long> memory = new TreeMap<>();
        for (Source source : members) {
            String name = survey.name(source.id());
            BiConsumer<String, String> add = (flag, value) ->
                    flags.computeIfAbsent(flag, first -> new TreeMap<>()).put(name, value);
            source.metrics().named(SETTING).forEach(one -> add.accept(one.label("flag"), one.label("value")));
            double quota = MemberChecks.quota(source.status(), source.metrics());
            if (!Double.isNaN(quota)) {
                add.accept("quota-backend-bytes", String.valueOf((long) quota));
            }
            memory.put(name, (long) source.metrics().value("quorate_memory_limit_bytes", "keys") >> 20);
        }
        boolean simpleTokens = flags.getOrDefault("auth-token", Map.of()).containsValue("simple");
        flags.values().removeIf(values -> Set.copyOf(values.values()).size() == 1);
        flags.forEach((flag, values) -> differs(
                values.keySet(),
                "--" + flag + " differs: " + values,
                flag.equals("auto-compaction-retention") ? SAME_HISTORY : SAME));
        memory.values().removeIf(mebibytes -> mebibytes == 0);
        if (!memory.isEmpty() && Collections.max(memory.values()) >= 2 * Collections.min(memory.values())) {
            differs(
                    memory.keySet(),
                    "the memory for keys differs, so one member can accept more than another can hold: " + memory
                            + " MiB",
                    "raise the heap size or --memory-budget-bytes of the smaller members, one at a time");
        }
        List<Source> rejecting = members.stream()
                .filter(one ->
                        EtcdError.INVALID_AUTH_TOKEN.text().equals(one.gaps().get(Check.VERSIONS)))
                .toList();
        Source accepting =
                members.stream().filter(one -> one.status() != null).findFirst().orElse(null);
        if (accepting == null) {
            return List.of();
        } else if (!flags.containsKey("auth-token") && simpleTokens) {
            String reason = "it lacks a simple token that " + survey.name(accepting.id())
                    + " accepts, as after a restart or a snapshot from the leader; log in again";
            rejecting.forEach(one -> findings.unchecked(Check.ACCESS, survey.name(one.id()), reason));
        } else if (!flags.containsKey("auth-token")) {
            differs(
                    rejecting.stream().map(one -> survey.name(one.id())).toList(),
                    "it rejects an auth token that " + survey.name(accepting.id()) + " accepts",
                    "give all members the same --auth-token, with the same signing key, and synchronize their clocks");
        }
        return rejecting;
    }

    private void differs(Collection<String> names, String text, String remedy) {
        names.forEach(name -> findings.problem(Check.SETTINGS, name, text, remedy));
    }

    void versions() {
        Map<String, String> versions = new TreeMap<>();
        Map<String, String> builds = new TreeMap<>();
        survey.reached.forEach((id, source) -> {
            versions.put(
                    survey.name(id),
                    source.status() == null ? "" : source.status().version());
            builds.put(survey.name(id), source.metrics().label("quorate_build_info", "version"));
        });
        for (Map<String, String> all : List.of(versions, builds)) {
            all.values().removeIf(String::isEmpty);
            if (Set.copyOf(all.values()).size() > 1) {
                all.keySet()
                        .forEach(name -> findings.problem(
                                Check.VERSIONS,
                                name,
                                "the versions differ: " + all,
                                "finish the upgrade, one member at a time"));
                return;
            }
        }
    }
}
