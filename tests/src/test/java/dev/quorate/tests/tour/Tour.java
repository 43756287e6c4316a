/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tour;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.server.offline.SnapshotRestore;
import dev.quorate.tests.harness.Instances;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Moves one store as an operator would. Each round trip begins and ends on a single Quorate member. Wherever the store
 * serves, its {@link Contents} are checked and extended.
 */
final class Tour implements AutoCloseable {
    private static final List<String> ENGINES = List.of("bbolt", "h2", "rocksdb");
    private static final Duration POLL = Duration.ofMillis(1);

    /** A step is disturbed after at most this many changes to the list of its files. */
    private static final int CHANGES_MAX = 4;

    /** A server may wait for a file lock or a quorum. The tour goes on after this time, and asserts nothing of it. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private enum Trip {
        ENGINE,
        ETCD,
        POSTGRESQL,
        THREE_MEMBERS,
        FORCED_START
    }

    /** The data directory of a member, and the flags that identify it. */
    private record Site(Path data, String name, String peerUrl, String cluster) {}

    private final long seed;
    private final Path work;
    private final Random random;
    private final Contents contents;
    private final Path quorated = TestPrograms.quorate().resolveSibling("../bin/quorated");
    private final Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
    private final List<ServerProcess> processes = new ArrayList<>();
    private final List<String> steps = new ArrayList<>();
    private int folders;
    private boolean killsNext;

    private Site site;
    private String engine;
    private ServerProcess server;

    Tour(long seed, Path work) throws IOException {
        this.seed = seed;
        this.work = work;
        random = new Random(new Random(seed).nextLong()); // the first draws of neighbouring seeds are alike
        contents = new Contents(random.nextLong());
        killsNext = random.nextBoolean();
        site = newSites(1).get(0);
        engine = anyEngine();
        server = spawn(member(quorated, site, "--storage=" + engine));
    }

    /** Makes each round trip {@code rounds} times, in a random order. */
    void travel(int rounds) {
        List<Trip> trips = new ArrayList<>();
        for (int i = 0; i < rounds; i++) {
            trips.addAll(List.of(Trip.values()));
        }
        Collections.shuffle(trips, random);
        try {
            server.awaitReady();
            contents.create(server);
            for (Trip trip : trips) {
                note("== " + trip + ", from " + engine);
                stop(server);
                switch (trip) {
                    case ENGINE -> changeEngine();
                    case ETCD -> visitEtcd();
                    case POSTGRESQL -> visitPostgresql();
                    case THREE_MEMBERS -> visitThreeMembers();
                    case FORCED_START -> forceNewCluster();
                }
            }
        } catch (Exception | AssertionError e) {
            throw new AssertionError(TestSeed.option(seed) + " failed after:\n" + String.join("\n", steps), e);
        }
    }

    private void changeEngine() throws Exception {
        String former = engine;
        while (engine.equals(former)) {
            engine = anyEngine();
        }
        convertAndServe(former.equals("bbolt") && random.nextBoolean() ? member(etcd, site) : member(quorated, site));
    }

    private void visitEtcd() throws Exception {
        if (!engine.equals("bbolt")) {
            engine = "bbolt";
            convertAndServe(member(quorated, site));
            stop(server);
        }
        stop(serve(member(etcd, site)));
        if (random.nextBoolean()) {
            moveBySnapshot(save(site, member(etcd, site)), "bbolt");
            stop(serve(member(etcd, site)));
        }
        engine = random.nextBoolean() ? "h2" : "rocksdb";
        convertAndServe(member(etcd, site));
    }

    private void visitPostgresql() throws Exception {
        Path snapshot = save(site, member(quorated, site));
        String url = TestPostgres.shared().createDatabase().url();
        run(ctl("snapshot", "restore", snapshot.toString(), "--database-url=" + url));
        ServerProcess instance = serve(Instances.command(url, newFolder()));
        Path folder = newFolder();
        snapshot = folder.resolve("store.db");
        List<String> save =
                ctl("snapshot", "save", snapshot.toString(), "--endpoints=" + instance.endpoint(), Contents.ROOT);
        if (!disturb(save, folder, null)) {
            run(save);
        }
        instance.kill();
        moveBySnapshot(snapshot, anyEngine());
        server = serve(member(quorated, site));
    }

    private void visitThreeMembers() throws Exception {
        growAndLoseTheQuorum();
        moveBySnapshot(save(site, member(quorated, site)), anyEngine());
        server = serve(member(quorated, site));
    }

    private void forceNewCluster() throws Exception {
        growAndLoseTheQuorum();
        disturb(member(quorated, site, "--force-new-cluster").words(), site.data(), null);
        stop(serve(member(quorated, site, "--force-new-cluster")));
        server = serve(member(quorated, site));
    }

    /**
     * Restores three members with random engines. One is killed, and later the others under writes. Each of these two
     * has all acknowledged writes in its WAL, and one of them becomes the {@link #site}.
     */
    private void growAndLoseTheQuorum() throws Exception {
        Path snapshot = save(site, member(quorated, site));
        List<Site> sites = newSites(3);
        List<String> engines = List.of(anyEngine(), anyEngine(), anyEngine());
        List<ServerProcess> members = new ArrayList<>();
        String id = SnapshotRestore.newId(snapshot, System.currentTimeMillis());
        for (int i = 0; i < sites.size(); i++) {
            List<String> restore = restore(snapshot, sites.get(i), engines.get(i));
            restore.add("--restore-id=" + id);
            run(restore);
        }
        for (Site each : sites) {
            members.add(spawn(member(quorated, each)));
        }
        note("three members serve on " + engines);
        for (ServerProcess member : members) {
            member.awaitReady();
        }
        for (ServerProcess member : members) {
            contents.check(member);
        }
        members.get(2).kill();
        members.get(0).etcdctl(Contents.ROOT, "endpoint", "health"); // outlasts an election
        contents.check(members.get(0));
        contents.extend(members.get(0));
        contents.writeUntilStopped(members.get(0), () -> members.forEach(ServerProcess::kill));
        int survivor = random.nextInt(2);
        site = sites.get(survivor);
        engine = engines.get(survivor);
        note("all are killed, and member " + survivor + " survives");
    }

    /** Converts the site to {@link #engine}, with the command or at the startup. */
    private void convertAndServe(ServerCommand former) throws Exception {
        List<String> convert = ctl("storage", "convert", site.data().toString(), "--to=" + engine);
        ServerCommand member = member(quorated, site);
        if (random.nextBoolean()) {
            disturb(member.flags("--storage=" + engine).words(), site.data(), former);
        } else if (!disturb(convert, site.data(), former)) {
            run(convert, "already");
        }
        try {
            server = serve(member);
        } catch (IOException e) { // each rejection names its remedy
            if (String.valueOf(e).contains("first start once without the setting storage")) { // etcd has run last
                stop(serve(member(quorated, site)));
            } else if (String.valueOf(e).contains("storage convert")) { // etcd has started after the commit
                run(convert);
            } else {
                throw e;
            }
            server = serve(member);
        }
    }

    private Path save(Site source, ServerCommand former) throws Exception {
        Path folder = newFolder();
        List<String> save =
                ctl("snapshot", "save", folder.resolve("store.db").toString(), "--data-dir=" + source.data());
        if (!disturb(save, folder, former)) {
            run(save);
        }
        return folder.resolve("store.db");
    }

    private void moveBySnapshot(Path snapshot, String target) throws Exception {
        site = newSites(1).get(0);
        engine = target;
        List<String> restore = restore(snapshot, site, engine);
        if (!disturb(restore, site.data(), null)) {
            run(restore, "not empty");
        }
    }

    private List<String> restore(Path snapshot, Site target, String storage) {
        return ctl(
                "snapshot",
                "restore",
                snapshot.toString(),
                "--data-dir=" + target.data(),
                "--storage=" + storage,
                "--name=" + target.name(),
                "--initial-advertise-peer-urls=" + target.peerUrl(),
                "--initial-cluster=" + target.cluster());
    }

    /**
     * Begins a step, and waits for some changes in its folder. It then kills the step, or suspends it and starts the
     * former server. The two alternate.
     *
     * @param step a command, or a server that changes its directory during its startup
     * @return whether the step has succeeded, and no server has acknowledged a write since it began
     */
    private boolean disturb(List<String> step, Path folder, @Nullable ServerCommand former) throws Exception {
        boolean kills = former == null || killsNext;
        killsNext ^= former != null;
        int changes = 1 + random.nextInt(CHANGES_MAX);
        Set<File> files = list(folder.toFile());
        ServerProcess running = spawn(step);
        for (int i = 0; i < changes; i++) {
            Set<File> before = files;
            Conditions.holdsWithin(
                    Duration.ofMinutes(1),
                    POLL,
                    () -> hasSettled(running) || !list(folder.toFile()).equals(before));
            files = list(folder.toFile());
        }
        note((hasSettled(running) ? "too late to disturb " : kills ? "killing " : "starting the former server during ")
                + describe(step));
        boolean served = false;
        if (former != null && !kills && signalUnlessEnded(running, "STOP")) {
            ServerProcess intruder = spawn(former);
            Conditions.holdsWithin(PATIENCE, POLL, () -> hasSettled(intruder));
            served = visitIfServing(intruder);
            signalUnlessEnded(running, "CONT"); // a process that is already exiting accepts STOP, and still ends
            Conditions.holdsWithin(Duration.ofMinutes(1), POLL, () -> hasSettled(running));
            Conditions.holdsWithin(PATIENCE, POLL, () -> hasSettled(intruder));
            served |= visitIfServing(intruder);
            intruder.kill();
        }
        running.kill();
        if (former != null && kills && random.nextBoolean()) {
            note("starting the former server after the kill");
            ServerProcess returned = spawn(former);
            Conditions.holdsWithin(PATIENCE, POLL, () -> hasSettled(returned));
            served = visitIfServing(returned);
            returned.kill();
        }
        return running.awaitEnd() == 0 && !served;
    }

    private static boolean signalUnlessEnded(ServerProcess process, String signal) throws InterruptedException {
        try {
            process.signal(signal);
            return true;
        } catch (IOException exited) {
            return false;
        }
    }

    /** A former server may fail. If it serves, it must have the store, and its writes count. */
    private boolean visitIfServing(ServerProcess former) throws Exception {
        if (!former.handle().isAlive() || !isReady(former)) {
            return false;
        }
        note("the former server serves");
        contents.check(former);
        contents.extend(former);
        return true;
    }

    private ServerProcess serve(ServerCommand command) throws Exception {
        note("serving with " + describe(command.words()));
        ServerProcess process = spawn(command);
        process.awaitReady();
        contents.check(process);
        contents.extend(process);
        return process;
    }

    private void stop(ServerProcess process) throws Exception {
        boolean kills = random.nextBoolean();
        note(kills ? "SIGKILL under writes" : "SIGTERM under writes");
        contents.writeUntilStopped(process, kills ? process::kill : process::stop);
    }

    private void run(List<String> command) throws Exception {
        note("running " + describe(command));
        ServerProcess process = spawn(command);
        assertEquals(0, process.awaitEnd(), String.join("\n", process.log()));
    }

    /** Repeats a disturbed command, which may find that the first attempt has done the work. */
    private void run(List<String> command, String messageIfDone) throws Exception {
        note("repeating " + describe(command));
        ServerProcess process = spawn(command);
        int code = process.awaitEnd();
        String output = String.join("\n", process.log());
        assertTrue(code == 0 || output.contains(messageIfDone), output);
    }

    private ServerCommand member(Path program, Site at, String... flags) throws IOException {
        return ServerCommand.of(program, newFolder())
                .dataDir(at.data())
                .member(at.name(), at.peerUrl())
                .cluster(at.cluster())
                .flags("--bcrypt-cost=4")
                .flags(flags);
    }

    private List<String> ctl(String... arguments) {
        List<String> words =
                new ArrayList<>(List.of(quorated.resolveSibling("quoratectl").toString()));
        words.addAll(List.of(arguments));
        return words;
    }

    private List<Site> newSites(int count) throws IOException {
        List<String> urls = IntStream.range(0, count)
                .mapToObj(i -> ServerCommand.url(Ports.next()))
                .toList();
        String cluster = IntStream.range(0, count)
                .mapToObj(i -> "m" + i + "=" + urls.get(i))
                .collect(Collectors.joining(","));
        List<Site> sites = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sites.add(new Site(newFolder().resolve("data"), "m" + i, urls.get(i), cluster));
        }
        return sites;
    }

    private ServerProcess spawn(ServerCommand command) throws IOException {
        ServerProcess process = command.spawn();
        processes.add(process);
        return process;
    }

    private ServerProcess spawn(List<String> words) throws IOException {
        ServerProcess process = ServerProcess.spawn(new ProcessBuilder(words), newFolder(), 0);
        processes.add(process);
        return process;
    }

    private Path newFolder() throws IOException {
        return Files.createDirectory(work.resolve(Integer.toString(folders++)));
    }

    private String anyEngine() {
        return ENGINES.get(random.nextInt(ENGINES.size()));
    }

    private static boolean hasSettled(ServerProcess process) throws IOException {
        return !process.handle().isAlive() || isReady(process);
    }

    private static boolean isReady(ServerProcess process) throws IOException {
        return process.log().stream().anyMatch(line -> line.contains(ServerProcess.READY));
    }

    /** Unlike {@link Files#walk}, this tolerates files that vanish meanwhile. */
    private static Set<File> list(File folder) {
        Set<File> files = new HashSet<>();
        File[] children = folder.listFiles();
        for (File child : children == null ? new File[0] : children) {
            files.add(child);
            files.addAll(list(child));
        }
        return files;
    }

    private String describe(List<String> words) {
        return words.stream()
                .filter(word -> !word.matches("--(listen|advertise|initial|name|bcrypt).*"))
                .collect(Collectors.joining(" "))
                .replace(work + "/", "")
                .replaceFirst("^\\S*/", "");
    }

    private void note(String step) {
        steps.add(step);
        System.out.println(step);
    }

    @Override
    public void close() {
        processes.forEach(ServerProcess::kill);
    }
}
