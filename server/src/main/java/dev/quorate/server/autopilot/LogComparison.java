/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.server.autopilot.Repair.Step;
import dev.quorate.server.datadir.RecoverRequests;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.node.Position;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The log of a survivor beside what the other instances report.
 *
 * @param requested whether {@code quoratectl recover} asks; otherwise {@code force-new-cluster} does
 * @param exports whether the survivor cannot vote, so that it would write a snapshot
 * @param others by name
 */
record LogComparison(Instance own, Position end, boolean requested, boolean exports, SortedMap<String, Report> others) {
    /** Returns why this survivor is the wrong one, or needs no recovery. A leader is named first. */
    Optional<String> objection() {
        return others.values().stream()
                .filter(other -> other.status().hasLeader())
                .map(other -> other.instance().self().name() + " has a leader")
                .findFirst()
                .or(() -> others.values().stream()
                        .filter(other -> other.instance().repair().step() != Step.CORRUPT)
                        .flatMap(other -> objection(other).stream())
                        .findFirst());
    }

    private Optional<String> objection(Report report) {
        Instance other = report.instance();
        String name = other.self().name();
        Position theirs = other.history().end();
        if (requested && !report.status().recovers()) {
            return Optional.of(name + " runs an older release: upgrade it, or stop it");
        } else if (other.clusterId() != own.clusterId()) {
            return other.history().forkFrom(own.history()).map(fork -> name + " has the data of a later recovery");
        } else if (theirs == null) {
            return Optional.empty();
        }
        int order = theirs.compareTo(end);
        if (order > 0) {
            return Optional.of(name + " has a newer log: " + (requested ? "recover that instance" : "force that seed")
                    + ", or stop it to give up its last writes");
        } else if (order == 0 && exports) {
            return other.votes()
                    ? Optional.of(name + " has the same log, and can vote: recover that instance")
                    : Optional.empty();
        }
        boolean precedes = order == 0
                && report.status().forcing()
                && name.compareTo(own.self().name()) < 0;
        return precedes ? Optional.of(name + " has the same log, and is about to recover too") : Optional.empty();
    }

    /** Refuses a request, or says what a recovery does. Returns whether one should follow. */
    boolean respond(RecoverRequests requests, Request request, SeedResponses responses, Optional<String> objection) {
        State state = objection.isPresent() ? State.REFUSED : request == Request.CHECK ? State.DONE : State.ACCEPTED;
        requests.respond(request, state, describe(responses) + "\n" + objection.orElseGet(this::plan));
        return state == State.ACCEPTED;
    }

    /** Returns a line for each instance. */
    private String describe(SeedResponses responses) {
        SortedMap<String, String> lines = new TreeMap<>(responses.refusals());
        responses.silences().forEach((name, cause) -> lines.put(name, "does not answer (" + cause + ")"));
        others.forEach((name, other) -> lines.put(name, describe(other)));
        lines.put(own.self().name(), "(this instance) has " + describe(end));
        return lines.entrySet().stream()
                .map(line -> line.getKey() + " " + line.getValue())
                .collect(Collectors.joining("\n"));
    }

    private String describe(Report report) {
        Instance other = report.instance();
        Position theirs = other.history().end();
        if (theirs == null || other.repair().step() == Step.CORRUPT) {
            return SeedResponses.describe(report);
        }
        return "has " + describe(theirs) + (other.clusterId() == own.clusterId() ? "" : " in another cluster");
    }

    private static String describe(Position end) {
        return "a log up to index " + end.index() + " (term " + end.term() + ")";
    }

    private String plan() {
        return (exports
                        ? "This instance cannot vote, so a recovery writes its data to a snapshot for --initial-snapshot."
                        : "A recovery continues the cluster from this instance alone.")
                + " Writes after index " + end.index()
                + " are lost, if an instance that is gone, stopped or corrupt had any.";
    }
}
