/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** One server under a series of loads. Prints the figures and collects the broken promises. */
final class OverloadRun {
    /** Longest time for one load; a longer run has several rounds. */
    private static final long STEP_MILLIS_MAX = 10_000;

    /** Length of a stall; well below the time after which the server lets a request time out. */
    private static final long STALL_MILLIS = 2000;

    /** Time after which the run stops waiting for an event that must come. */
    private static final long PATIENCE_MILLIS = 120_000;

    private static final long HEAP_SLACK_BYTES = 16_000_000;
    private static final long DIRECT_SLACK_BYTES = 64_000_000;
    private static final long SHARE_SLACK_BYTES = 256_000;

    private final Server server;
    private final Data data;
    private final List<String> faults = new ArrayList<>();

    /** Loads that run at the same time. */
    record Step(String name, List<Load> loads) {
        /** Returns each load alone, and then all together. */
        static List<Step> all() {
            List<Step> steps = new ArrayList<>();
            for (Load load : Load.values()) {
                steps.add(new Step(load.label(), List.of(load)));
            }
            steps.add(new Step("together", List.of(Load.values())));
            return steps;
        }
    }

    private OverloadRun(Server server, List<Step> steps) throws IOException {
        this.server = server;
        data = new Data(server);
        if (steps.stream().flatMap(step -> step.loads().stream()).anyMatch(Load::readsLargeRange)) {
            data.writeLargeRange();
            System.out.printf("the large range has %d MB%n", data.largeBytes() / 1_000_000);
        }
        data.reset(revision -> {});
    }

    /** Runs the steps against Quorate, and returns the promises that it has broken. */
    static List<String> quorate(Path work, String storage, List<Step> steps, int seconds)
            throws IOException, InterruptedException {
        try (Server server = new Server(work)) {
            server.startQuorate(storage);
            System.out.printf("Quorate on %s with -Xmx256m%n", storage);
            return new OverloadRun(server, steps).run(steps, seconds * 1000L);
        }
    }

    /** Reports how etcd behaves. Each step has a new server, so that its end hides no other result. */
    static void etcd(Path work, long limitBytes, List<Step> steps, int seconds)
            throws IOException, InterruptedException {
        for (Step step : steps) {
            try (Server server = new Server(work.resolve(step.name()))) {
                System.out.printf("%netcd with %d MiB %s%n", limitBytes >> 20, server.startEtcd(limitBytes));
                try {
                    new OverloadRun(server, List.of(step))
                            .run(List.of(step), seconds * 1000L / steps.size())
                            .forEach(fault -> System.out.println("observed: " + fault));
                } catch (IOException | RuntimeException e) {
                    Conditions.pause(Duration.ofSeconds(1)); // a killed process closes its sockets first
                    System.out.printf(
                            "observed: %s: before the load, %s%n",
                            step.name(), server.poll() ? e : "the server has ended: " + server.end());
                }
            }
        }
    }

    private List<String> run(List<Step> steps, long millis) throws IOException, InterruptedException {
        try (GoodClient client = new GoodClient(server)) {
            try {
                runRounds(steps, millis, client);
            } catch (IOException | RuntimeException e) {
                faults.add(client.period().name + ": " + e);
                await(5000, () -> false); // a process that ends closes its sockets first
            }
            if (server.poll()) {
                client.faults().forEach((fault, count) -> faults.add(fault + " (" + count + " times)"));
            } else {
                faults.add(client.period().name + ": the server has ended: " + server.end());
            }
            System.out.printf("overall: %s; %s%n", client.overall, client.summary());
            System.out.printf("peak RSS %d MiB%n", server.residentBytesPeak() >> 20);
        }
        return faults;
    }

    private void runRounds(List<Step> steps, long millis, GoodClient client) throws IOException, InterruptedException {
        Conditions.await("the first requests of the well-behaved client", client::hasTriedAll);
        Server.Memory base = server.isQuorate() ? server.memory() : new Server.Memory(0, 0, Map.of());
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        boolean goesOn = true;
        for (int done = 1; goesOn; done++) { // at least one round
            run(steps.get((done - 1) % steps.size()), Math.min(STEP_MILLIS_MAX, millis / steps.size()), client);
            if (!server.poll()) {
                return;
            }
            goesOn = done < steps.size() || System.nanoTime() - end < 0;
            if (!goesOn || done % steps.size() == 0) {
                client.verify();
                data.reset(client::awaitWatch);
            }
        }
        if (server.isQuorate()) {
            awaitBase(base);
        }
        client.verify();
    }

    private void run(Step step, long millis, GoodClient client) {
        List<Group> groups = step.loads().stream()
                .flatMap(load -> load.groups(data).stream())
                .filter(group -> server.isQuorate() || group.request.api() != Request.Api.V2)
                .toList();
        List<Stall.Write> stalls = step.loads().stream()
                .filter(load -> server.isQuorate() && (load == Load.STALLED_LOG || load == Load.STALLED_STORE))
                .map(load -> load == Load.STALLED_LOG ? Stall.Write.LOG : Stall.Write.STORE)
                .toList();
        // Loads that compete may be refused completely, and etcd owes no particular result.
        boolean strict = step.loads().size() == 1 && server.isQuorate();
        GoodClient.Period period = client.begin(step.name());
        long start = System.nanoTime();
        List<String> lines = new ArrayList<>();
        Generator generator = new Generator(server.port(), groups);
        try (generator) {
            if (stalls.isEmpty()) {
                generator.start();
            }
            for (Stall.Write write : stalls) {
                client.toggleStall();
                server.stall().begin(write);
                generator.start();
                if (!await(PATIENCE_MILLIS, server.stall()::holdsWrite) && server.poll()) {
                    faults.add(step.name() + ": no write was stalled");
                }
                await(STALL_MILLIS, () -> false);
                lines.add("shares in bytes at the end of the stall: " + shares());
                server.stall().end();
                if (!awaitBacklog(client)) {
                    break;
                }
            }
            await(millis - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start), () -> false);
            generator.finish();
            BooleanSupplier proven = () -> groups.stream().allMatch(strict ? Group::isProven : Group::hasArrived)
                    && !(strict && Group.lackData(groups));
            if (!await(PATIENCE_MILLIS, () -> proven.getAsBoolean() && client.hasTriedAll()) && server.poll()) {
                faults.add(step.name() + ": the load has no proof, or a request of the well-behaved client no answer");
            }
            lines.add("shares in bytes: " + shares());
            for (Group group : groups) {
                lines.add(group.toString());
                if (server.isQuorate() && server.poll() && !group.wrongResults().isEmpty()) {
                    faults.add(step.name() + ": " + group.name + " has got " + group.wrongResults());
                }
            }
        }
        System.out.printf("%s (%.1f s): %s%n", step.name(), (System.nanoTime() - start) / 1e9, period.latencies);
        if (!period.stalled.isEmpty()) {
            lines.add(0, "waiting for the disk: " + period.stalled + ", " + period.stalledFailures + " refused");
        }
        lines.forEach(line -> System.out.println("    " + line));
    }

    /** Waits until a new write passes: those that the stall has delayed are done then. */
    private boolean awaitBacklog(GoodClient client) {
        int puts = client.acknowledgedPuts();
        boolean passed = await(PATIENCE_MILLIS, () -> client.acknowledgedPuts() >= puts + 2); // one has waited
        client.toggleStall();
        return passed;
    }

    private String shares() {
        try {
            return server.shares().toString();
        } catch (IOException e) {
            return "unknown";
        }
    }

    private void awaitBase(Server.Memory base) throws IOException, InterruptedException {
        Server.Memory now = server.memory();
        for (int i = 0; i < 20 && !isAtBase(now, base); i++) {
            await(1000, () -> false);
            now = server.memory();
        }
        System.out.printf("before: %s%nafter:  %s%n", base, now);
        if (!isAtBase(now, base)) {
            faults.add("memory has not returned to its base: " + base + " before, " + now + " after");
        }
        if (now.shares().isEmpty()) {
            faults.add("the metrics show no share of the memory budget");
        }
    }

    /** Caches may stay filled. The slack covers classes that are loaded late, buffer pools, and the client itself. */
    private static boolean isAtBase(Server.Memory now, Server.Memory base) {
        long cached = Math.max(
                0, now.shares().getOrDefault("caches", 0L) - base.shares().getOrDefault("caches", 0L));
        return now.heap() <= base.heap() + cached + HEAP_SLACK_BYTES
                && now.direct() <= base.direct() + DIRECT_SLACK_BYTES
                && now.shares().entrySet().stream()
                        .filter(share -> !share.getKey().equals("caches"))
                        .allMatch(share -> share.getValue() >= 0
                                && share.getValue()
                                        <= base.shares().getOrDefault(share.getKey(), 0L) + SHARE_SLACK_BYTES);
    }

    /** Waits for a condition while the server runs, and returns whether it holds. */
    private boolean await(long millis, BooleanSupplier condition) {
        AtomicBoolean holds = new AtomicBoolean();
        Conditions.holdsWithin(Duration.ofMillis(millis), Duration.ofMillis(50), () -> {
            holds.set(condition.getAsBoolean());
            return holds.get() || !server.poll();
        });
        return holds.get();
    }
}
