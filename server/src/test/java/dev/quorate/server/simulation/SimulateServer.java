/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.raft.simulation.Seeds;
import java.util.concurrent.ExecutionException;

/** Runs simulations of complete members. Started by {@code dev/test/simulate}. */
public final class SimulateServer {
    private SimulateServer() {}

    /**
     * Runs simulations.
     *
     * @param args see {@link Seeds#main}
     * @throws InterruptedException never
     * @throws ExecutionException if a simulation fails
     */
    public static void main(String[] args) throws InterruptedException, ExecutionException {
        Seeds.main(args, (profile, seed, events) -> run(profile, seed, events));
    }

    private static String run(String profile, long seed, int events) {
        if (profile.startsWith("database")) {
            return new SharedEpisodes(seed).run(events, profile.replaceFirst("database:?", ""));
        }
        if (profile.equals("space")) {
            return new SpaceSimulation(seed).run(events);
        }
        if (profile.equals("crowd")) {
            CrowdSimulation.Kind[] kinds = CrowdSimulation.Kind.values();
            return CrowdSimulation.run(seed, kinds[Math.floorMod(seed, kinds.length)]);
        }
        if (profile.equals("shards")) {
            return ShardSimulation.run(seed).toString();
        }
        if (profile.equals("overlap")) {
            try (OverlappingChanges changes = new OverlappingChanges(seed)) {
                return changes.run(events);
            }
        }
        if (profile.equals("nospace")) {
            try (FullStores stores = new FullStores(seed)) {
                return stores.run(events);
            }
        }
        if (profile.equals("outvoted")) {
            try (OutvotedMembers members = new OutvotedMembers(seed)) {
                return members.run(events);
            }
        }
        if (profile.equals("corrupt") && seed % 8 == 0) {
            try (CompactedStores stores = new CompactedStores(seed)) {
                return stores.run();
            }
        }
        if (profile.equals("corrupt")) {
            try (CorruptMembers members = new CorruptMembers(seed)) {
                return members.run();
            }
        }
        if (profile.equals("startup")) {
            try (StartupSimulation simulation = new StartupSimulation(seed)) {
                return simulation.run(events);
            }
        }
        if (profile.equals("autopilot")) {
            try (AutopilotSimulation simulation = new AutopilotSimulation(seed)) {
                simulation.run(events);
                return simulation.summary();
            }
        }
        try (ServerSimulation simulation = switch (profile) {
            case "recipes" -> ServerSimulation.withRecipes(seed);
            case "planned" -> ServerSimulation.withPlannedChanges(seed);
            default -> new ServerSimulation(seed);
        }) {
            simulation.run(events);
            return simulation.summary();
        }
    }
}
