/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.client.Relay;
import dev.quorate.tests.harness.NamespaceNetwork;
import dev.quorate.tests.harness.OutsideServices;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiPredicate;

/** The faults that lose no data. Each lasts a few seconds, and has ended when its method returns. */
record Faults(Cluster cluster, History history, SplittableRandom random) {
    /** Drops the packets between some members, in one direction or in both. */
    void partition() throws IOException, InterruptedException {
        int size = cluster.voters.size();
        int one = victim().number;
        int other = (one + 1 + random.nextInt(size - 1)) % size;
        Set<Integer> minority = size > 3 ? Set.of(one, other) : Set.of(one);
        List<Map.Entry<String, BiPredicate<Integer, Integer>>> shapes = List.of(
                Map.entry("isolate " + one, (from, to) -> from == one || to == one),
                Map.entry("isolate " + minority, (from, to) -> minority.contains(from) != minority.contains(to)),
                Map.entry("nothing from " + one, (from, to) -> from == one),
                Map.entry("nothing to " + one, (from, to) -> to == one),
                Map.entry(
                        "cut " + one + " and " + other,
                        (from, to) -> Set.of(one, other).containsAll(List.of(from, to))),
                Map.entry("only to the next member", (from, to) -> to != (from + 1) % size));
        var shape = shapes.get(random.nextInt(shapes.size()));
        double from = begin("partition: " + shape.getKey());
        try {
            cut(shape.getValue(), true);
            hold(5000);
            cut(shape.getValue(), false);
        } finally {
            end("partition", from); // the checker needs it also if another thread has ended the run
        }
    }

    private void cut(BiPredicate<Integer, Integer> shape, boolean cut) throws IOException, InterruptedException {
        for (Instance from : cluster.instances()) {
            for (Instance to : cluster.instances()) {
                if (shape.test(from.number, to.number)) {
                    cluster.network.cut(from.number, to.number, cut);
                }
            }
        }
    }

    /** Puts a member behind a link of 0.25 to 4 Mbit/s. */
    void slowLink() throws IOException, InterruptedException {
        NamespaceNetwork network = (NamespaceNetwork) cluster.network;
        Instance victim = victim();
        int kilobits = 250 << random.nextInt(5);
        double from = begin("slow link: " + kilobits + " kbit/s to " + victim.name);
        try {
            network.throttle(victim.number, kilobits);
            hold(12_000);
            network.throttle(victim.number, 0);
        } finally {
            end("slow link", from);
        }
    }

    /** Cuts one instance or all of them off from the database, sometimes until the others have dropped it. */
    void databasePartition() {
        int kind = random.nextInt(10);
        List<Instance> victims = kind < 2 ? cluster.voters : List.of(victim());
        List<Relay> relays =
                victims.stream().map(cluster.databases().orElseThrow()::relay).toList();
        double from = begin("database partition: " + names(victims));
        relays.forEach(Relay::silenceAll);
        if (kind == 2 && !cluster.scenario.databaseFaults.equals("failovers")) {
            Conditions.pause(Duration.ofSeconds(32));
        }
        hold(kind < 2 ? 4000 : 8000);
        relays.forEach(Relay::heal);
        end("database partition", from);
    }

    /** Cuts one member or all members off from the bucket. Their requests either hang, or fail at once. */
    void bucketOutage() throws IOException, InterruptedException {
        int bucket = cluster.bucket().orElseThrow().number;
        List<Instance> victims = random.nextBoolean() ? cluster.voters : List.of(victim());
        boolean hangs = random.nextBoolean();
        double from = begin("bucket outage" + (hangs ? " that hangs: " : ": ") + names(victims));
        for (boolean cut : List.of(true, false)) {
            for (Instance victim : victims) {
                List<String> route = new ArrayList<>(cluster.network.commandPrefix(victim.number));
                route.addAll(List.of("ip", "route", cut ? "add" : "del", "unreachable", cluster.network.host(bucket)));
                if (hangs) {
                    cluster.network.cut(victim.number, bucket, cut);
                } else {
                    assertThat(Program.run(route).err()).isEmpty();
                }
            }
            hold(cut ? 12_000 : 1);
        }
        end("bucket outage", from);
    }

    /** Lets the name servers of all members drop each query, sometimes for longer than a lookup waits. */
    void silentDns() throws IOException {
        OutsideServices dns = cluster.dns().orElseThrow();
        double from = begin("silent DNS");
        dns.silenceDns();
        hold(16_000);
        dns.answerAfter(Duration.ZERO);
        end("silent DNS", from);
    }

    /** Pauses, kills or fills the disk of a member, or kills all members. */
    void strikeProcess() throws IOException, InterruptedException {
        int kind = cluster.scenario.ageing ? 0 : random.nextInt(cluster.scenario.postgres ? 4 : 8);
        Instance victim = victim();
        if (kind >= 6 && victim.program.equals(Cluster.CURRENT)) {
            fillDisk(victim);
            return;
        }
        List<Instance> victims = (kind == 5 ? cluster.voters : List.of(victim))
                .stream().filter(member -> member.lock.tryLock()).toList();
        try {
            List<Instance> running = victims.stream()
                    .filter(member -> member.running().isPresent())
                    .toList();
            if (!running.isEmpty() && kind < 2) {
                pause(running.get(0));
            } else if (!running.isEmpty()) {
                kill(running);
            }
        } finally {
            victims.forEach(member -> member.lock.unlock());
        }
    }

    private void pause(Instance victim) throws IOException, InterruptedException {
        double from = begin("pause: " + victim.name);
        for (String signal : List.of("STOP", "CONT")) {
            for (ServerProcess process : victim.running().stream().toList()) { // a full disk may end it meanwhile
                Program.run(List.of(
                        "sh", "-c", "kill -" + signal + " " + process.handle().pid()));
            }
            hold(signal.equals("STOP") ? 5000 : 1);
        }
        end("pause", from);
    }

    private void kill(List<Instance> victims) throws IOException, InterruptedException {
        double from = begin("kill: " + names(victims));
        for (Instance victim : victims) {
            victim.kill();
        }
        hold(3000);
        for (Instance victim : victims) {
            victim.start();
        }
        end("kill", from);
    }

    /** Leaves the member to its supervisor meanwhile, so that it also starts on the full disk. */
    private void fillDisk(Instance victim) throws IOException, InterruptedException {
        double from = begin("full disk: " + victim.name);
        victim.locked(victim::fillDisk);
        hold(6000);
        victim.locked(victim::freeDisk);
        end("full disk", from);
    }

    /** Returns the leader half of the time. */
    private Instance victim() {
        Instance any = cluster.voters.get(random.nextInt(cluster.voters.size()));
        return random.nextBoolean() ? cluster.leader().orElse(any) : any;
    }

    private static List<String> names(List<Instance> members) {
        return members.stream().map(member -> member.name).toList();
    }

    private double begin(String description) {
        history.say(description);
        return history.seconds();
    }

    private void end(String name, double from) {
        history.say("end of the " + name);
        history.mark(name, from);
    }

    private void hold(int millisMax) {
        Conditions.pause(Duration.ofMillis(random.nextInt(millisMax / 10, millisMax)));
    }
}
