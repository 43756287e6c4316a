/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.model.Member;
import dev.quorate.server.autopilot.Instance.Stage;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the other seeds have answered in one round. Each seed is in one of the maps, by its name.
 *
 * @param refusals why a seed that runs has other settings
 * @param silences why a seed has not answered
 */
record SeedResponses(
        SortedMap<String, Report> answers, SortedMap<String, String> refusals, SortedMap<String, String> silences) {
    Stream<Instance> instances() {
        return answers.values().stream().map(Report::instance);
    }

    boolean isComplete() {
        return refusals.isEmpty() && silences.isEmpty();
    }

    /** Returns why no recovery may act beside seeds with other settings. */
    Optional<String> mayHideQuorum() {
        return refusals.isEmpty()
                ? Optional.empty()
                : Optional.of("a quorum may be working, since " + describe()
                        + ". Give those seeds the same settings, or stop them");
    }

    /** Returns whether a member has said that the id of the asking instance was removed. */
    boolean reportsRemoval() {
        return answers.values().stream().anyMatch(Report::removed);
    }

    /** Returns whether a seed knows of a forced recovery that some data does not. */
    boolean reportsForkOf(History own) {
        return instances().anyMatch(seed -> seed.history().forkFrom(own).isPresent());
    }

    /** Returns whether an instance may give up its data for the history of a seed. */
    boolean mayJoin(History own, Instance seed) {
        return own.clusterId() == 0
                || (instances()
                                .allMatch(one -> one.clusterId() != seed.clusterId()
                                        || one.history().contains(own))
                        && (own.clusterId() == seed.clusterId()
                                || withLeader().noneMatch(one -> one.clusterId() == own.clusterId())));
    }

    /** Returns whether a member without a leader should leave for the cluster of a forced recovery. */
    boolean supersedes(History own) {
        return withLeader().anyMatch(seed -> seed.clusterId() != own.clusterId() && mayJoin(own, seed));
    }

    /** Returns the seeds that have a leader. */
    Stream<Instance> withLeader() {
        return answers.values().stream()
                .filter(answer -> answer.status().hasLeader())
                .map(Report::instance);
    }

    /** Returns the failure of an instance that meets two unrelated clusters, its own included. */
    Optional<AutopilotException> conflict(Instance asking) {
        List<Instance> holders = Stream.concat(Stream.of(asking), instances())
                .filter(instance -> instance.clusterId() != 0)
                .toList();
        if (holders.stream()
                .allMatch(one -> one.history().isRelatedTo(holders.get(0).history()))) {
            return Optional.empty();
        }
        return Optional.of(new AutopilotException("the instances have the data of different clusters: "
                + holders.stream()
                        .map(holder -> holder.self().name() + " has cluster id " + Long.toHexString(holder.clusterId()))
                        .collect(Collectors.joining(", "))
                + ". Nothing was changed; move away the data dirs of the cluster that is not wanted"));
    }

    /** Returns one phrase for each seed. */
    String describe() {
        SortedMap<String, String> all = new TreeMap<>(refusals);
        silences.forEach((name, cause) -> all.put(name, "does not answer (" + cause + ")"));
        answers.forEach((name, answer) -> all.put(name, describe(answer)));
        return all.entrySet().stream()
                .map(seed -> seed.getKey() + " " + seed.getValue())
                .collect(Collectors.joining("; "));
    }

    static String describe(Report answer) {
        Instance instance = answer.instance();
        if (!answer.obstacle().isEmpty()) {
            return (instance.stage() == Stage.EMPTY ? "is empty, but " : "leads, but ") + answer.obstacle();
        } else if (instance.repair().step() == Repair.Step.CORRUPT) {
            return "has corrupt data, and waits to join again";
        } else if (instance.stage() != Stage.MEMBER) {
            return switch (instance.stage()) {
                case EMPTY -> "is empty";
                case FOUNDING -> "is founding the cluster";
                default -> "was removed and waits to join again";
            };
        }
        return "is a member, and knows the voters "
                + instance.members().stream()
                        .filter(member -> !member.learner())
                        .map(Member::name)
                        .sorted()
                        .toList();
    }
}
