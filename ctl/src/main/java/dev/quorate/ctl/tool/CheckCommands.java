/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.tool;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.client.MetricsPage;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Quoted;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** {@code check}: measures a cluster under load. */
final class CheckCommands {
    private static final int SECONDS = 60;
    private static final long CLEANUP_NANOS_MAX = 30_000_000_000L;
    private static final String MEMORY = "process_resident_memory_bytes";

    /**
     * Workload of a check.
     *
     * @param perSecond writes per second of the performance check
     * @param keys number of keys of the memory check
     */
    private record Load(int clients, int perSecond, int keys) {}

    private static final Map<String, Load> LOADS = Map.of(
            "s", new Load(50, 150, 10_000),
            "m", new Load(200, 1000, 100_000),
            "l", new Load(500, 8000, 1_000_000),
            "xl", new Load(1000, 15_000, 3_000_000));

    private CheckCommands() {}

    static Command create() {
        return new Command("check <subcommand>", "Measures the cluster under load")
                .add(
                        new Command("perf", "Checks write throughput and latency for one minute")
                                .flags(flags("/etcdctl-check-perf/"))
                                .runs(CheckCommands::performance),
                        new Command("datascale", "Checks how much memory the server needs for many keys")
                                .description("Checks how much memory the server needs for many keys. Uses the first"
                                        + " endpoint.")
                                .flags(flags("/etcdctl-check-datascale/"))
                                .runs(CheckCommands::memory));
    }

    private static Flag[] flags(String prefix) {
        return new Flag[] {
            Flag.string("load", "s", "size of the load: s(small), m(medium), l(large) or xl(xLarge)"),
            Flag.string("prefix", prefix, "prefix for the test keys; no key with this prefix may exist yet"),
            Flag.bool("auto-compact", "compact all revisions afterwards"),
            Flag.bool("auto-defrag", "defragment the storage afterwards")
        };
    }

    private static Load load(Arguments arguments) {
        String name = arguments.text("load");
        String known = switch (name) {
            case "small" -> "s";
            case "medium" -> "m";
            case "large" -> "l";
            case "xLarge" -> "xl";
            default -> name;
        };
        Load load = LOADS.get(known);
        if (load == null) {
            throw new ExitException(ExitException.BAD_FEATURE, "unknown load option " + name);
        }
        return load;
    }

    private static List<Client> clients(Session session, int count) {
        List<Client> clients = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            clients.add(session.client());
        }
        return clients;
    }

    /** Checks that the prefix has no keys. {@code quote} encloses the command in the message. */
    private static KeyRange unusedKeys(Arguments arguments, Client client, String quote) {
        KeyRange keys = KeyRange.prefix(arguments.bytes("prefix"));
        RangeRequest first = RangeRequest.builder(keys).limit(1).build();
        if (!client.range(first).kvs().isEmpty()) {
            String prefix = arguments.text("prefix");
            throw new ExitException(
                    ExitException.INVALID_INPUT,
                    "prefix " + Quoted.of(prefix) + " has keys. Delete with " + quote + "etcdctl del --prefix " + prefix
                            + quote + " first");
        }
        return keys;
    }

    private static void performance(Arguments arguments, Console console) {
        Load load = load(arguments);
        Session session = Session.of(arguments, console);
        List<Client> clients = clients(session, load.clients());
        KeyRange keys = unusedKeys(arguments, clients.get(0), "'");
        Workload workload = new Workload(console.timer(), arguments.bytes("prefix"), 256, 1024);
        long requests = (long) load.perSecond() * SECONDS;
        Workload.Results results =
                workload.run(clients, requests, load.perSecond(), new Progress(console, "check perf"));
        cleanUp(arguments, session, keys, clients.get(0), console);
        boolean passed = printErrors(results, console);
        int rate = (int) results.perSecond() + 1;
        passed &= print(
                console,
                results.perSecond() / load.perSecond() > 0.9,
                "PASS: Throughput is " + rate + " writes/s",
                "FAIL: Throughput too low: " + rate + " writes/s");
        passed &= print(
                console,
                results.slowest() <= 0.5,
                "PASS: Slowest request took " + seconds(results.slowest()),
                "Slowest request took too long: " + seconds(results.slowest()));
        passed &= print(
                console,
                results.deviation() <= 0.1,
                "PASS: Stddev is " + seconds(results.deviation()),
                "Stddev too high: " + seconds(results.deviation()));
        if (!print(console, passed, "PASS", "FAIL")) {
            throw new ExitException(ExitException.FAILED, "");
        }
    }

    private static boolean print(Console console, boolean passed, String good, String bad) {
        console.out().println(passed ? good : bad);
        return passed;
    }

    private static String seconds(double value) {
        return String.format(Locale.ROOT, "%fs", value);
    }

    private static boolean printErrors(Workload.Results results, Console console) {
        if (results.errors().isEmpty()) {
            return true;
        }
        console.out().println("FAIL: too many errors");
        results.errors().forEach((text, count) -> console.out().println("FAIL: ERROR(" + text + ") -> " + count));
        return false;
    }

    private static void memory(Arguments arguments, Console console) {
        Load load = load(arguments);
        Session session = Session.of(arguments, console);
        List<Client> clients = clients(session, load.clients());
        KeyRange keys = unusedKeys(arguments, clients.get(0), "");
        double before = residentBytes(session, console, "before");
        console.out()
                .println("Start data scale check for work load [" + load.keys()
                        + " key-value pairs, 1024 bytes per key-value, " + load.clients() + " concurrent clients].")
                .flush();
        Bytes prefix = arguments.bytes("prefix");
        Workload.Results results = new Workload(console.timer(), prefix, 512, 512)
                .run(clients, load.keys(), 0, new Progress(console, "check datascale"));
        double after = residentBytes(session, console, "after");
        cleanUp(arguments, session, keys, clients.get(0), console);
        if (!printErrors(results, console)) {
            throw new ExitException(ExitException.FAILED, "");
        }
        console.out()
                .println(String.format(
                        Locale.ROOT,
                        "PASS: Approximate system memory used : %.2f MB.",
                        (after - before) / (1024 * 1024)));
    }

    private static double residentBytes(Session session, Console console, String when) {
        try {
            return MetricsPage.read(
                    session.endpoints().get(0), session.settings().channels().tls(), MEMORY);
        } catch (IOException e) {
            console.out().println("fetch error: " + e.getMessage());
            console.out().println("FAIL: Could not read " + MEMORY + " " + when + " the put operations.");
            throw new ExitException(ExitException.FAILED, "");
        }
    }

    private static void cleanUp(Arguments arguments, Session session, KeyRange keys, Client client, Console console) {
        Client limited = client.within(Deadline.after(console.timer(), CLEANUP_NANOS_MAX));
        long revision;
        try {
            revision = limited.kv(kv -> kv.deleteRange(DeleteRangeRequest.of(keys)))
                    .header()
                    .revision();
        } catch (EtcdException e) {
            console.out().println("FAIL: Cleanup failed during key deletion: ERROR(" + ErrorText.of(e) + ")");
            return;
        }
        if (arguments.bool("auto-compact")) {
            console.out().println("Compacting with revision " + revision).flush();
            limited.kv(kv -> kv.compact(new CompactionRequest(revision, true)));
            console.out().println("Compacted with revision " + revision).flush();
        }
        if (arguments.bool("auto-defrag")) {
            for (String endpoint : session.endpoints()) {
                console.out().println("Defragmenting " + Quoted.of(endpoint)).flush();
                session.client(endpoint).maintenance(Maintenance::defragment);
                console.out().println("Defragmented " + Quoted.of(endpoint)).flush();
            }
        }
    }
}
