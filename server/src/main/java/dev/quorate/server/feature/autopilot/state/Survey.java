/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.state;

import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.timeline.Lineage;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * What the other seeds have answered in one round of calls. Each seed is in exactly one of the maps, by its name.
 *
 * @param refusals the seeds that run with other settings, each with an explanation for people
 * @param silences the seeds that have not answered, each with an explanation for people
 * @param stalled those of the silent seeds that have accepted the call, and have let it time out
 */
@API(status = API.Status.INTERNAL)
public record Survey(
        SortedMap<String, Report> answers,
        SortedMap<String, String> refusals,
        SortedMap<String, String> silences,
        Set<String> stalled) {
    /** Creates a survey in which no seed is stalled. */
    public Survey(
            SortedMap<String, Report> answers, SortedMap<String, String> refusals, SortedMap<String, String> silences) {
        this(answers, refusals, silences, new TreeSet<>());
    }

    public Stream<Instance> instances() {
        return answers.values().stream().map(Report::instance);
    }

    /** Returns the answers, and then the report of the asking instance. */
    public List<Report> answersAnd(Report own) {
        return Stream.concat(answers.values().stream(), Stream.of(own)).toList();
    }

    /**
     * Returns the latest report of each other instance, by name. A caller counts as having no leader if its leader has
     * stepped down. The report of another caller is no evidence for that, since it may be older than the election.
     *
     * @param callers the requests of recent callers, the oldest first
     */
    public SortedMap<String, Report> withCallers(List<Report> callers, Report own) {
        List<Report> current = answersAnd(own);
        SortedMap<String, Report> all = new TreeMap<>();
        callers.forEach(caller -> all.put(caller.instance().name(), caller.checkedAgainst(current)));
        all.putAll(answers);
        all.remove(own.instance().name());
        return all;
    }

    /** Returns whether every other seed has answered. */
    public boolean isComplete() {
        return refusals.isEmpty() && silences.isEmpty();
    }

    /** Returns whether every other seed has answered that it is empty, and the asking instance is empty too. */
    public boolean areAllEmpty(Instance asking) {
        return isComplete()
                && Stream.concat(Stream.of(asking), instances()).allMatch(seed -> seed.stage() == Stage.EMPTY);
    }

    /** Returns whether a member has said that the id of the asking instance was removed. */
    public boolean reportsRemoval() {
        return answers.values().stream().anyMatch(Report::removed);
    }

    /** Returns whether any seed belongs to a cluster that a forced recovery has branched off the given lineage. */
    public boolean reportsForkOf(Lineage own) {
        return instances().anyMatch(seed -> seed.lineage().forkFrom(own).isPresent());
    }

    /** Returns the seeds that have a leader. */
    public Stream<Instance> withLeader() {
        return answers.values().stream()
                .filter(answer -> answer.status().hasLeader())
                .map(Report::instance);
    }

    /**
     * If the seeds and the asking instance belong to unrelated clusters, returns all of them that belong to a cluster.
     * Otherwise returns an empty list.
     */
    public List<Instance> inUnrelatedClusters(Instance asking) {
        List<Instance> holders = Stream.concat(Stream.of(asking), instances())
                .filter(instance -> instance.clusterId() != 0)
                .toList();
        boolean related = holders.stream()
                .allMatch(one -> one.lineage().isRelatedTo(holders.get(0).lineage()));
        return related ? List.of() : holders;
    }
}
