/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.tests.harness.FileTrees;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.soak.Cluster.Listed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The tasks of an operator, by the steps of the manual. They run one at a time, beside the faults, and each is retried
 * until it is complete. The losses of data are among them, so that no second member loses its data before the first is
 * replaced.
 */
final class Operator {
    static final String COMPACTION = "compaction";
    static final String COMPACTION_REQUEST = "compaction request";
    static final String REPLACEMENT = "replacement";
    static final String ENGINE_CHANGE = "change of engine";
    private static final int CONVERSION_ATTEMPTS = 4;
    private static final String LEADER_TRANSFER = "leader transfer";

    private final Cluster cluster;
    private final Scenario scenario;
    private final History history;
    private final SplittableRandom random;
    private final SplittableRandom compactions;
    private final Map<String, Task> tasks = new TreeMap<>();
    private final List<String> pending = new ArrayList<>();
    private int started;

    private interface Task {
        void run(Instance member) throws IOException, InterruptedException;
    }

    Operator(Cluster cluster, History history) {
        this.cluster = cluster;
        this.history = history;
        scenario = cluster.scenario;
        random = scenario.random("operator");
        compactions = scenario.random(COMPACTION);
        tasks.put("defragmentation", member -> cluster.succeed(List.of(member), "defrag"));
        tasks.put(LEADER_TRANSFER, this::transferLeadership);
        tasks.put("membership change", member -> addAndRemoveSpare());
        if (scenario.mtls) {
            tasks.put("new certificates", this::renewCertificates);
        }
        if (!scenario.ageing) {
            tasks.put("rolling restart", member -> restartAll());
            tasks.put(REPLACEMENT, this::replace);
        }
        if (!scenario.engineChanges.equals("never")) {
            tasks.put(ENGINE_CHANGE, this::changeEngine);
        }
        if (!scenario.from.equals("quorate")) {
            tasks.put("upgrade", this::upgrade);
            pending.add("upgrade"); // comes first, or a short run may never start the current code
        }
    }

    /** Runs one task. It is drawn from a list that is refilled only when it is empty. */
    void work() throws IOException, InterruptedException {
        if (pending.isEmpty()) {
            pending.addAll(tasks.keySet());
            // A learner's start would take most of each storm of an ageing run, and replacements have the most cases.
            pending.addAll(
                    scenario.ageing ? Collections.nCopies(10, LEADER_TRANSFER) : Collections.nCopies(3, REPLACEMENT));
        }
        boolean changesEngine = ++started % 2 == 0 && scenario.engineChanges.equals("often");
        String name = changesEngine ? ENGINE_CHANGE : pending.remove(random.nextInt(pending.size()));
        Instance member = cluster.voters.get(random.nextInt(cluster.voters.size()));
        double from = history.seconds();
        history.say(name + ", with " + member.name);
        Objects.requireNonNull(tasks.get(name)).run(member);
        history.say("end of the " + name);
        history.mark(name, from);
    }

    /** Makes one attempt, beside the other tasks. Some compactions overtake the watches of members that are behind. */
    void compact() throws IOException, InterruptedException {
        double from = history.seconds();
        List<Instance> member = List.of(cluster.voters.get(compactions.nextInt(cluster.voters.size())));
        Program read = cluster.etcdctl(member, "get none --consistency=s -w json");
        long revision = read.exitCode() == 0 ? Cluster.revisionOf(read.out()) - compactions.nextInt(50) : 0;
        String line = "compact " + revision + " --physical=" + compactions.nextBoolean();
        history.note(COMPACTION_REQUEST, revision);
        if (revision > 0 && cluster.etcdctl(member, line).exitCode() == 0) {
            history.mark(COMPACTION, from);
        }
    }

    private void transferLeadership(Instance member) {
        String id = cluster.listed(member).orElseThrow().id();
        Cluster.retry(
                "the leadership of " + member.name,
                () -> cluster.etcdctl(cluster.leader().map(List::of).orElse(cluster.voters), "move-leader " + id),
                done -> done.exitCode() == 0);
    }

    private void renewCertificates(Instance member) throws IOException {
        String address = cluster.issueCertificates() + ":" + Instance.CLIENT_PORT;
        List<String> request = List.of(
                "curl",
                "-sS",
                "-m",
                "3",
                "--noproxy",
                "*",
                "--resolve",
                address + ":" + cluster.network.host(member.number),
                "--cacert",
                cluster.authorityFile().toString(),
                "--cert",
                cluster.identity("client").toString(),
                "https://" + address + "/version");
        Cluster.retry(
                "the new certificate of " + member.name, () -> Program.run(request), done -> done.exitCode() == 0);
    }

    private void restartAll() throws IOException, InterruptedException {
        for (Instance member : cluster.voters) {
            restart(member, member.program);
        }
    }

    /** Members change between etcd and Quorate in both directions. Only a backup leads back to an earlier release. */
    private void upgrade(Instance member) throws IOException, InterruptedException {
        if (scenario.from.equals("etcd")) {
            restart(member, member.program.equals(Cluster.CURRENT) ? cluster.former : Cluster.CURRENT);
            return;
        }
        for (Instance old : cluster.voters) {
            if (!old.program.equals(Cluster.CURRENT)) {
                restart(old, Cluster.CURRENT);
            }
        }
    }

    private void restart(Instance member, Path program) throws IOException, InterruptedException {
        cluster.revision(List.of(member));
        member.locked(() -> {
            member.stop();
            member.program = program;
            member.start();
        });
        cluster.revision(List.of(member));
    }

    /**
     * Stops or kills a member, and starts it with another engine. All members run this build, because the upgrade is
     * the first task. If a kill or a full disk ends the conversion, a later start repeats it.
     */
    private void changeEngine(Instance member) throws IOException, InterruptedException {
        List<String> others = new ArrayList<>(Scenario.ENGINES);
        others.remove(member.engine);
        String engine = others.get(random.nextInt(others.size()));
        String id = cluster.listed(member).orElseThrow().id();
        boolean killsFirst = random.nextBoolean();
        for (int attempt = 0; attempt < CONVERSION_ATTEMPTS && !member.engine.equals(engine); attempt++) {
            boolean kills = killsFirst && attempt == 0;
            cluster.revision(List.of(member));
            member.locked(() -> {
                history.say("from " + member.engine + " to " + engine + ", after a " + (kills ? "kill" : "stop"));
                if (kills) {
                    member.kill();
                } else {
                    member.stop();
                }
                member.engine = engine; // the instance resets it if the member refuses a torn WAL
                member.start();
            });
            cluster.revision(List.of(member));
        }
        assertThat(DataDir.storedEngines(member.disk.files()))
                .as("stores of " + member.name)
                .containsExactly(StoreFolders.latest(engine));
        assertThat(cluster.listed(member).map(Listed::id))
                .as("id of " + member.name + " after its conversion")
                .contains(id);
    }

    /** Damages or wipes a data directory, and waits until a new member has taken the place of the old one. */
    private void replace(Instance member) throws IOException, InterruptedException {
        boolean damage = random.nextBoolean() && member.program.equals(Cluster.CURRENT);
        String id = cluster.listed(member).orElseThrow().id();
        member.locked(() -> {
            member.kill();
            member.joining = true;
            boolean damaged = damage && flipBitInWal(member);
            history.mark(damaged ? "damaged directory" : "wiped directory", history.seconds());
            if (damaged) {
                member.start();
                if (scenario.autopilot) {
                    return; // it replaces itself
                }
                member.awaitRefusal();
            }
            member.wipe();
            if (scenario.autopilot) {
                member.start();
            }
        });
        if (!scenario.autopilot) {
            remove(member, id);
            join(member, cluster.voters);
            promote(member);
        }
        Cluster.retry(
                "the replacement of " + member.name,
                () -> cluster.listed(member),
                row -> row.isPresent()
                        && !row.get().id().equals(id)
                        && !row.get().learner());
        cluster.revision(List.of(member));
        member.joining = false;
        Path retained = member.disk.files().resolve("member.retained");
        if (Files.exists(retained)) {
            FileTrees.delete(retained);
        }
    }

    /**
     * Damages a key in the first half of the last WAL file. Returns false if that could pass for an incomplete write.
     */
    private boolean flipBitInWal(Instance member) throws IOException {
        Path file;
        try (Stream<Path> files = Files.list(member.disk.files().resolve("member/wal"))) {
            file = files.filter(one -> one.toString().endsWith(".wal"))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
        }
        String content = Files.readString(file, StandardCharsets.ISO_8859_1);
        List<Integer> keys = Pattern.compile(JavaClients.ROOT)
                .matcher(content)
                .results()
                .map(MatchResult::start)
                .toList();
        if (keys.size() < 400) {
            return false;
        }
        int offset = keys.get(random.nextInt(keys.size() / 2));
        history.say("flipping a bit at " + offset + " in " + file);
        try (FileChannel wal = FileChannel.open(file, StandardOpenOption.WRITE)) {
            wal.write(ByteBuffer.wrap(new byte[] {(byte) (content.charAt(offset) ^ 1)}), offset);
        }
        return true;
    }

    private void addAndRemoveSpare() throws IOException, InterruptedException {
        Instance spare = cluster.spare;
        spare.joining = true;
        if (scenario.autopilot) {
            spare.locked(spare::start);
        } else {
            join(spare, cluster.instances());
        }
        Cluster.retry(
                "the start of the learner", () -> spare.hasLogged("ready to serve client requests"), ready -> ready);
        if (!scenario.autopilot && random.nextBoolean()) {
            promote(spare);
        }
        spare.locked(() -> {
            if (!scenario.autopilot) {
                remove(spare, cluster.listed(spare).orElseThrow().id());
            }
            spare.abandon();
            spare.wipe();
        });
        Cluster.retry("the removal of the learner", () -> cluster.listed(spare), Optional::isEmpty);
    }

    private void remove(Instance member, String id) {
        change(member, "member remove " + id, Optional::isEmpty);
    }

    private void join(Instance member, List<Instance> all) throws IOException, InterruptedException {
        change(member, "member add " + member.name + " --learner --peer-urls=" + member.peerUrl(), Optional::isPresent);
        member.membership =
                List.of("--initial-cluster=" + Cluster.initialCluster(all), "--initial-cluster-state=existing");
        member.locked(member::start);
    }

    private void promote(Instance member) {
        change(
                member,
                "member promote " + cluster.listed(member).orElseThrow().id(),
                row -> !row.orElseThrow().learner());
    }

    /** A change that fails may have taken effect, so the member list decides. */
    private void change(Instance member, String line, Predicate<Optional<Listed>> done) {
        List<Instance> peers =
                cluster.voters.stream().filter(voter -> !voter.equals(member)).toList();
        Cluster.retry(line, () -> cluster.etcdctl(peers, line), result -> done.test(cluster.listed(member)));
    }
}
