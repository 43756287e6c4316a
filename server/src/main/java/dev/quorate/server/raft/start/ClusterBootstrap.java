/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.logging.Logs;
import dev.quorate.member.apply.OldEtcd;
import dev.quorate.membership.MemberIds;
import dev.quorate.membership.ServerVersion;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.schema.VersionsRecord;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.UrlLists;
import dev.quorate.server.feature.MemberFeature;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Identity and initial membership of a member without a log.
 *
 * <p>For a new cluster, all members derive the same ids from the same {@code --initial-cluster}. For an existing
 * cluster, this member queries the other members, and its own configuration has to match their response.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/bootstrap.go}, {@code server/config/config.go},
 * {@code server/etcdserver/api/membership/cluster.go}; the messages are those of etcd.
 *
 * @param identity ids of the member and its cluster
 * @param initialMembers members that the first log entries add, by id; empty if this member receives its log from a
 *     leader
 */
record ClusterBootstrap(Identity identity, List<Member> initialMembers, List<Member> known) {
    /** Timeout for members that may not run yet. */
    private static final long OPTIONAL_MILLIS = 1_000;

    /** That answer needs a quorum, which a cluster lacks until its second voter has joined. */
    private static final long DOWNGRADE_MILLIS = 5_000;

    private static final ServerVersion MIN_CLUSTER_VERSION = new ServerVersion(3, 0, 0);
    private static final ServerVersion MAX_CLUSTER_VERSION = new ServerVersion(3, 7, 0);
    private static final ServerVersion NEXT_CLUSTER_VERSION = new ServerVersion(3, 8, 0);

    /** Ids of a member and its cluster, unsigned. */
    record Identity(long memberId, long clusterId) {}

    /**
     * Determines the identity and the initial membership. It asks each peer once, so that a refusal leaves no files.
     *
     * @param settings have the members that a discovery has found
     * @throws BootException if the settings contradict each other or the existing cluster
     */
    static ClusterBootstrap of(LaunchSettings settings, PeerSurvey survey) {
        MemberConfig config = settings.config();
        if (config.get(Flags.INITIAL_CLUSTER_STATE) != Flags.ClusterState.NEW) {
            return ofExisting(settings, survey);
        }
        ClusterBootstrap cluster = ofNew(config);
        Directory directory = Directory.empty(cluster);
        Map<String, PeerAnswer> answers = survey.awaitAll(directory.peerUrls(), OPTIONAL_MILLIS);
        StartDecision.of(directory, config, settings.program(), answers, false).orThrow();
        return cluster;
    }

    /**
     * Returns the cluster that a feature has found.
     *
     * @throws BootException if the directory has data from a start without the autopilot
     */
    static ClusterBootstrap of(MemberConfig config, MemberFeature.KnownCluster known) {
        if (known.members().isEmpty()) {
            throw new BootException("data dir " + config.get(Flags.DATA_DIR) + " holds a store but no log: move the"
                    + " data dir away if the cluster has a leader, and this instance joins again");
        }
        return new ClusterBootstrap(
                new Identity(known.memberId(), known.clusterId()), known.founders(), known.members());
    }

    /** Derives a new cluster from the configuration alone. */
    static ClusterBootstrap ofNew(MemberConfig config) {
        InitialCluster cluster = config.seeds();
        checkLocalName(config, cluster);
        checkAdvertised(config, cluster);
        checkUnique(cluster);
        List<Member> members = members(config, cluster);
        checkLearners(config, members);
        long clusterId = MemberIds.ofCluster(members.stream().map(Member::id).toList());
        return new ClusterBootstrap(new Identity(byName(members, config.name()).id(), clusterId), members, members);
    }

    /**
     * Returns the initial members if a crash has left only some of their entries in the WAL, and otherwise none. The
     * cluster id is the hash of the initial member ids, so it shows whether the entries are complete.
     *
     * @throws BootException if entries are missing, and the configuration describes another cluster
     */
    static List<Member> membersOfTornLog(MemberConfig config, Identity identity, StoredLog log) {
        // The first hard state follows the first entry. A member that joins has that entry from a leader.
        boolean lacksState = log.state().equals(HardState.EMPTY)
                && !log.entries().isEmpty()
                && config.get(Flags.INITIAL_CLUSTER_STATE) == Flags.ClusterState.NEW;
        if ((log.state().term() != 1 && !lacksState) || log.snapshot().index() != 0) {
            return List.of();
        }
        List<Long> added = new ArrayList<>();
        for (Entry entry : log.entries()) {
            ConfChange change = entry.type() == EntryType.CONF_CHANGE ? ConfChange.decode(entry.data()) : null;
            if (change == null || change.type() != ConfChange.Type.ADD_NODE) {
                return List.of(); // not the first write
            }
            if (entry.index() <= log.state().commit()) {
                added.add(change.nodeId());
            }
        }
        if (MemberIds.ofCluster(added) == identity.clusterId()) {
            return List.of();
        }
        List<Member> configured = members(config, config.seeds());
        if (MemberIds.ofCluster(configured.stream().map(Member::id).toList()) == identity.clusterId()) {
            return configured;
        }
        if (MemberIds.isRandom(identity.memberId())) {
            return List.of(); // the cluster id is random too
        }
        throw new BootException("the WAL of data dir " + config.get(Flags.DATA_DIR) + " lacks some of the initial"
                + " members, as after a crash during the first startup: start this member with the --initial-cluster"
                + " and --initial-cluster-token that its cluster was bootstrapped with");
    }

    private static ClusterBootstrap ofExisting(LaunchSettings settings, PeerSurvey survey) {
        MemberConfig config = settings.config();
        InitialCluster cluster = config.seeds();
        checkLocalName(config, cluster);
        checkUnique(cluster);
        List<Member> configured = members(config, cluster);
        List<String> urls = PeerSurvey.urlsOfOthers(
                configured, byName(configured, config.name()).id());
        Map<String, PeerAnswer> answers = survey.awaitAll(urls, PeerSurvey.REQUIRED_MILLIS);
        PeerAnswer found = urls.stream()
                .flatMap(url -> Stream.ofNullable(answers.get(url)))
                .filter(answer -> answer.silence().isEmpty())
                .min(Comparator.comparing((PeerAnswer answer) -> !answer.isEstablished())
                        .thenComparing(answer -> answer.members().isEmpty()))
                .orElseThrow(ClusterBootstrap::noPeerAnswers);
        if (found.members().isEmpty()) {
            throw new BootException("cannot fetch cluster info from peer urls: failed to get raft cluster member(s)"
                    + " from the given URLs");
        }
        List<Member> matched = match(configured, found);
        Identity ids = new Identity(byName(matched, config.name()).id(), found.clusterId());
        ClusterBootstrap joined = new ClusterBootstrap(ids, List.of(), found.members());
        StartDecision.of(Directory.empty(joined), config, settings.program(), answers, false)
                .orThrow();
        checkVersions(matched, answers, config.get(Flags.ALLOW_OLD_ETCD), survey);
        checkLearners(config, found.members());
        return joined;
    }

    /**
     * Checks that this member supports the version of the cluster. At least one member has to respond.
     *
     * @throws BootException if no member responds, the version is not supported, or a member is an {@link OldEtcd}. A
     *     risky patch release counts only if this would be the first member of Quorate
     */
    private static void checkVersions(
            List<Member> members, Map<String, PeerAnswer> answers, boolean allowsRisk, PeerSurvey survey) {
        boolean takesRisk = allowsRisk || answers.values().stream().anyMatch(PeerAnswer::isQuorate);
        List<ServerVersion> versions = new ArrayList<>();
        Bytes downgrade = Bytes.EMPTY;
        for (Member member : members) {
            for (String url : member.peerUrls()) {
                PeerAnswer answer = answers.get(url);
                if (answer != null && !answer.versions().isEmpty()) {
                    OldEtcdGuard.refusal(member.id(), answer, takesRisk).ifPresent(message -> {
                        throw new BootException(message);
                    });
                    Stream.ofNullable(ServerVersion.parse(
                                    VersionsRecord.decode(answer.versions()).cluster()))
                            .forEach(versions::add);
                    downgrade = downgrade.isEmpty()
                            ? survey.awaitCall(url, PeerCallNames.DOWNGRADE_ENABLED, DOWNGRADE_MILLIS)
                            : downgrade;
                }
            }
        }
        boolean downgrades = downgrade.toUtf8().strip().equals("true");
        ServerVersion lowest = downgrades ? NEXT_CLUSTER_VERSION : MIN_CLUSTER_VERSION;
        ServerVersion highest = downgrades ? NEXT_CLUSTER_VERSION : MAX_CLUSTER_VERSION;
        boolean fits = versions.stream()
                .allMatch(version -> version.compareTo(lowest) >= 0 && version.compareTo(highest) <= 0);
        if (versions.isEmpty() || !fits) {
            Logs.of(ClusterBootstrap.class)
                    .atWarn()
                    .addKeyValue("cluster-versions", versions)
                    .addKeyValue("minimum-cluster-version-supported", lowest)
                    .addKeyValue("maximum-cluster-version-supported", highest)
                    .log("cluster version of remote members is not compatible");
            throw new BootException("incompatible with current running cluster");
        }
    }

    /** The remedy has a line of its own, because the error is that of etcd. */
    private static BootException noPeerAnswers() {
        String problem = "cannot fetch cluster info from peer urls: ";
        Logs.of(ClusterBootstrap.class)
                .warn(problem + "check the URLs in initial-cluster, and start this member again when another one runs");
        return new BootException(problem + "could not retrieve cluster information from the given URLs");
    }

    private static void checkLocalName(MemberConfig config, InitialCluster cluster) {
        if (!cluster.members().containsKey(config.name())) {
            throw new BootException(
                    "couldn't find local name \"" + config.name() + "\" in the initial cluster configuration");
        }
    }

    private static void checkAdvertised(MemberConfig config, InitialCluster cluster) {
        List<String> configured = cluster.members().getOrDefault(config.name(), List.of());
        List<String> advertised =
                config.get(Flags.INITIAL_ADVERTISE_PEER_URLS).stream().sorted().toList();
        Optional<String> difference = UrlLists.difference(advertised, configured);
        if (difference.isEmpty()) {
            return;
        }
        String all = String.join(",", advertised);
        String missing = configured.stream()
                .filter(url -> !advertised.contains(url))
                .map(url -> config.name() + "=" + url)
                .collect(Collectors.joining(","));
        if (!missing.isEmpty()) {
            throw new BootException("--initial-cluster has " + missing + " but missing from"
                    + " --initial-advertise-peer-urls=" + all + " (" + difference.get() + ")");
        }
        String more =
                advertised.stream().filter(url -> !configured.contains(url)).collect(Collectors.joining(","));
        throw new BootException("--initial-advertise-peer-urls has " + more + " but missing from --initial-cluster="
                + InitialCluster.of(config.name(), advertised));
    }

    private static void checkUnique(InitialCluster cluster) {
        if (cluster.hasDuplicateUrl()) {
            throw new BootException("initial cluster " + cluster + " has duplicate url");
        }
    }

    private static void checkLearners(MemberConfig config, List<Member> members) {
        if (members.stream().filter(Member::learner).count() > config.get(Flags.MAX_LEARNERS)) {
            throw new BootException("membership: too many learner members in cluster");
        }
    }

    private static List<Member> members(MemberConfig config, InitialCluster cluster) {
        SortedMap<String, List<String>> urls = cluster.members();
        List<Member> members = new ArrayList<>();
        urls.forEach((name, reached) -> members.add(new Member(
                MemberIds.ofMember(reached, config.get(Flags.INITIAL_CLUSTER_TOKEN)),
                name,
                reached,
                List.of(),
                false)));
        members.sort((some, other) -> Long.compareUnsigned(some.id(), other.id()));
        return members;
    }

    private static Member byName(List<Member> members, String name) {
        return members.stream()
                .filter(member -> member.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the text that etcd logs. */
    private static String describe(PeerAnswer found) {
        return found.members().stream()
                .map(member -> "&{ID:" + Long.toHexString(member.id()) + " RaftAttributes:{PeerURLs:["
                        + String.join(" ", member.peerUrls()) + "] IsLearner:" + member.learner()
                        + "} Attributes:{Name:" + member.name() + " ClientURLs:["
                        + String.join(" ", member.clientUrls()) + "]}}")
                .collect(Collectors.joining(
                        " ",
                        "{ClusterID:" + Long.toHexString(found.clusterId()) + " Members:[",
                        "] RemovedMemberIDs:[]}"));
    }

    /**
     * Matches the configured members with those of the existing cluster by peer URL, and returns them with their ids.
     */
    private static List<Member> match(List<Member> configured, PeerAnswer found) {
        String problem = "error validating peerURLs " + describe(found) + ": ";
        if (configured.size() != found.members().size()) {
            throw new BootException(problem + "member count is unequal");
        }
        List<Member> matched = new ArrayList<>();
        for (Member member : found.members()) {
            String last = "";
            @Nullable Member match = null;
            for (Member candidate : configured) {
                Optional<String> difference = UrlLists.difference(member.peerUrls(), candidate.peerUrls());
                if (difference.isEmpty()) {
                    match = candidate;
                    break;
                }
                last = difference.get();
            }
            if (match == null) {
                throw new BootException(problem + "PeerURLs: no match found for existing member ("
                        + Long.toHexString(member.id()) + ", [" + String.join(" ", member.peerUrls())
                        + "]), last resolver error (" + last + ")");
            }
            matched.add(new Member(member.id(), match.name(), match.peerUrls(), List.of(), member.learner()));
        }
        return matched;
    }
}
