/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.StringJoiner;

/** The settings of a run. The seed draws those that are not given, among the values that fit the earlier ones. */
final class Scenario {
    static final List<String> ENGINES = List.of("rocksdb", "h2", "bbolt");

    final long seed;
    final int members;

    /** Whether the members are instances whose log is in PostgreSQL. */
    final boolean postgres;

    final boolean pooler;
    final boolean notifies;

    /** {@code all}, or for a short run only two {@code failovers}, the {@code disaster} or the {@code tasks}. */
    final String databaseFaults;

    /** Whether the run has the tasks of the database's administrator. */
    final boolean administered;

    /** Whether these include pg_repack. The servers are then of the version that has this extension. */
    final boolean repack;

    /** The factor of the clients' pauses. The database servers need their share of the CPU. */
    final int pace;

    /** Whether the members are never restarted, so that their use of resources must level off. */
    final boolean ageing;

    /** The program on which all members but one begin: {@code quorate}, {@code release} or {@code etcd}. */
    final String from;

    /** The engine on which the members begin, or {@code mixed}. */
    final String engine;

    /**
     * How often the operator changes a member's engine: {@code never}, {@code sometimes}, or {@code often}, which is in
     * every second task. Members that return to etcd must stay on bbolt.
     */
    final String engineChanges;

    final String transport;
    final boolean autopilot;
    final boolean auth;
    final boolean mtls;

    /**
     * The names in the peer certificates: {@code exact}, {@code wildcard}, or {@code none} for addresses. With names,
     * the peer URLs have them too, and DNS falls silent in the storms.
     */
    final String peerNames;

    final boolean bucket;
    final boolean quotas;
    final boolean autoCompaction;
    final int heapMebibytes;
    final int electionMillis;

    private final Map<String, String> given = new HashMap<>();
    private final StringJoiner text = new StringJoiner(" ");
    private final SplittableRandom random;

    /** @param settings each as {@code NAME=VALUE} */
    Scenario(long seed, List<String> settings) {
        this.seed = seed;
        random = new SplittableRandom(seed);
        for (String setting : settings) {
            String[] pair = setting.split("=", 2);
            given.put(pair[0], pair.length == 2 ? pair[1] : "");
        }
        postgres = choose("log", "raft postgres", "raft").equals("postgres");
        pace = postgres ? 3 : 1;
        given.putIfAbsent("ageing", "false");
        ageing = flag("ageing", "true false");
        members = Integer.parseInt(draw("members", postgres ? "2 3 3" : "3 3 5"));
        from = draw("from", ageing || postgres ? "quorate" : "quorate quorate quorate release etcd");
        boolean etcd = from.equals("etcd");
        if (postgres && ageing) { // at this pace, one memtable of RocksDB fills for up to a third of the hour
            given.putIfAbsent("engine", "memory");
        }
        engine = draw("engine", etcd ? "bbolt" : "mixed " + String.join(" ", engines()));
        engineChanges = postgres || ageing || etcd ? "never" : choose("engine-changes", "sometimes often", "sometimes");
        transport = postgres ? "" : draw("transport", etcd ? "http" : "http grpc");
        autopilot = !postgres && flag("autopilot", etcd ? "false" : "true true false");
        auth = flag("auth", "true false");
        // Without mTLS, the autopilot could not replace a member of a cluster with authentication.
        mtls = !postgres && flag("mtls", auth && autopilot ? "true" : "true false");
        bucket = !postgres && flag("bucket", etcd ? "false" : ageing ? "true" : "true true true false");
        quotas = !postgres && flag("quotas", etcd ? "false" : "true false");
        autoCompaction = flag("auto-compaction", "true false");
        heapMebibytes = Integer.parseInt(draw("heap", postgres ? "256 512" : "64 128 512"));
        electionMillis = postgres ? 0 : Integer.parseInt(draw("election-timeout", "500 1000"));
        pooler = postgres && flag("pgbouncer", "true false");
        notifies = postgres && flag("notify", "true true false");
        databaseFaults = postgres && !ageing ? choose("database-faults", "all failovers disaster tasks", "all") : "";
        administered = List.of("all", "tasks").contains(databaseFaults);
        repack = administered && flag("repack", "true false");
        peerNames =
                postgres ? "none" : draw("peer-names", mtls && from.equals("quorate") ? "none exact wildcard" : "none");
        if (!given.isEmpty()) {
            throw new IllegalArgumentException("unknown settings " + given.keySet() + "; a valid list is: " + text);
        }
    }

    private List<String> engines() {
        return postgres ? List.of("memory", "rocksdb", "h2", "bbolt") : ENGINES;
    }

    String engineOf(int member) {
        return engine.equals("mixed") ? engines().get(member % engines().size()) : engine;
    }

    private boolean flag(String name, String choices) {
        return draw(name, choices).equals("true");
    }

    private String draw(String name, String choices) {
        List<String> values = List.of(choices.split(" "));
        return choose(name, choices, values.get(Math.floorMod(random.nextLong(), values.size())));
    }

    private String choose(String name, String choices, String fallback) {
        List<String> values = List.of(choices.split(" "));
        String value = Objects.requireNonNullElse(given.remove(name), fallback);
        if (!values.contains(value)) {
            throw new IllegalArgumentException("after \"" + text + "\", " + name + " must be one of "
                    + values.stream().distinct().toList());
        }
        text.add(name + "=" + value);
        return value;
    }

    /** Returns the generator of one part of the run. It does not depend on the timing of other parts. */
    SplittableRandom random(String part) {
        return new SplittableRandom(seed * 1_000_003 + part.hashCode());
    }

    @Override
    public String toString() {
        return "--seed " + seed + " " + text;
    }
}
