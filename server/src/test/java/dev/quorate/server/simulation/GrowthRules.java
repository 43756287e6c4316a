/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.model.Member;
import dev.quorate.membership.MemberIds;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import dev.quorate.server.simulation.InstanceDirectory.Data;
import dev.quorate.server.timeline.Lineage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Rules 13 to 15 of the autopilot (ADR 0041), for a plain store that becomes a cluster. No map here is iterated. */
final class GrowthRules {
    static final long MEMBER_ID = MemberIds.ofMember(
            Flags.INITIAL_ADVERTISE_PEER_URLS.defaultValue(), Flags.INITIAL_CLUSTER_TOKEN.defaultValue());
    static final long CLUSTER_ID = MemberIds.ofCluster(List.of(MEMBER_ID));
    static final String WAITS = "a plain store waits until all other seeds have answered empty";
    static final String NO_OTHER_DATA = "no plain store grows beside other data";

    private final AutopilotSimulation world;
    private final AutopilotRules rules;
    private final Map<InstanceDirectory, ClusterHistory> histories = new HashMap<>();
    private final Map<InstanceProcess, Set<String>> emptySeeds = new HashMap<>();
    private final Set<InstanceProcess> toldOfData = new HashSet<>();

    GrowthRules(AutopilotSimulation world, AutopilotRules rules) {
        this.world = world;
        this.rules = rules;
    }

    /** All plain stores have the same ids. From now on, these mean the store in this directory. */
    ClusterHistory select(InstanceDirectory directory) {
        Data data = Objects.requireNonNull(directory.data);
        Member self = new Member(
                data.memberId(),
                MemberConfig.DEFAULTS.name(),
                Flags.INITIAL_ADVERTISE_PEER_URLS.defaultValue(),
                List.of(),
                false);
        ClusterHistory history =
                histories.computeIfAbsent(directory, none -> new ClusterHistory(0, data.clusterId(), List.of(self)));
        rules.assignIds(directory, history);
        return history;
    }

    /** Called when an instance gets the record of another one. */
    void hears(InstanceProcess process, Instance told, boolean isAnswer) {
        if (told.hasData()) {
            toldOfData.add(process);
        } else if (isAnswer) {
            emptySeeds.computeIfAbsent(process, none -> new HashSet<>()).add(told.name());
        }
    }

    /** Called when the log of a plain store is replaced. The new cluster owes its clients all writes of that store. */
    void grows(InstanceProcess process, Data old, Data next, Instance record, long appliedIndex) {
        rules.require(!toldOfData.contains(process), NO_OTHER_DATA, process);
        Set<String> empty = emptySeeds.getOrDefault(process, Set.of());
        for (Pod pod : world.pods) {
            rules.require(!pod.seed || pod == process.pod || empty.contains(pod.name), WAITS, process, pod);
        }
        rules.require(process.pod.seed, "only seeds vote", process);
        rules.require(
                !record.lineage().isRelatedTo(Lineage.of(CLUSTER_ID)),
                "no other plain store looks like an ancestor of a grown cluster",
                record);
        rules.forked(old, next, appliedIndex, select(process.directory).confirmed);
        world.count(Kind.GROWN);
    }
}
