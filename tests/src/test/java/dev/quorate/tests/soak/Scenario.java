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

    /** Whether the members are never restarted, so that their use of resources must level off. */
    final boolean ageing;

    /** The program on which all members but one begin: {@code quorate}, {@code release} or {@code etcd}. */
    final String from;

    final String engine;
    final String transport;
    final boolean autopilot;
    final boolean auth;
    final boolean mtls;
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
        given.putIfAbsent("ageing", "false");
        ageing = flag("ageing", "true false");
        members = Integer.parseInt(draw("members", "3 3 5"));
        from = draw("from", ageing ? "quorate" : "quorate quorate quorate release etcd");
        boolean etcd = from.equals("etcd");
        engine = draw("engine", etcd ? "bbolt" : "mixed " + String.join(" ", ENGINES));
        transport = draw("transport", etcd ? "http" : "http grpc");
        autopilot = flag("autopilot", etcd ? "false" : "true true false");
        auth = flag("auth", "true false");
        mtls = flag("mtls", auth && autopilot ? "true" : "true false"); // or no member could be replaced
        bucket = flag("bucket", etcd ? "false" : ageing ? "true" : "true true true false");
        quotas = flag("quotas", etcd ? "false" : "true false");
        autoCompaction = flag("auto-compaction", "true false");
        heapMebibytes = Integer.parseInt(draw("heap", "64 128 512"));
        electionMillis = Integer.parseInt(draw("election-timeout", "500 1000"));
        if (!given.isEmpty()) {
            throw new IllegalArgumentException("unknown settings " + given.keySet() + "; a valid list is: " + text);
        }
    }

    private boolean flag(String name, String choices) {
        return draw(name, choices).equals("true");
    }

    private String draw(String name, String choices) {
        List<String> values = List.of(choices.split(" "));
        String drawn = values.get(Math.floorMod(random.nextLong(), values.size()));
        String value = Objects.requireNonNullElse(given.remove(name), drawn);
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
