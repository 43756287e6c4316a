/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.files.DurableFiles;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Disk;
import dev.quorate.tests.harness.LoopbackNetwork;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.MemberAddRequest;
import dev.quorate.wire.etcdserverpb.MemberListRequest;
import dev.quorate.wire.etcdserverpb.MemberListResponse;
import dev.quorate.wire.etcdserverpb.MemberRemoveRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Three members, one for each engine, with their disks, their clients and the steps of an operator. */
final class Surroundings implements AutoCloseable {
    static final List<String> ENGINES = List.of("rocksdb", "bbolt", "h2");
    static final String LAUNCHED = "starting local member";
    static final String READY = "ready to serve client requests";

    /** Leaves most of the processors to the members that start. */
    private static final Workload.Pace PACE = new Workload.Pace(3, Duration.ofMillis(12), 1_000, 20);

    private static final List<String> FLAGS = List.of(
            "--heartbeat-interval=30",
            "--election-timeout=300",
            "--snapshot-count=50",
            "--snapshot-catchup-entries=20",
            "--strict-reconfig-check=false"); // it refuses a change for five seconds after each start

    private final ClusterProcess cluster;
    private final List<Disk> disks = new ArrayList<>();
    private final Set<Integer> replaced = new HashSet<>();
    private final Workload workload;
    private int refusals;

    Surroundings(Path work, String transport) {
        cluster = new ClusterProcess(work, new LoopbackNetwork(), withTransport(transport));
        ENGINES.forEach(engine -> cluster.createMember(engine, TestPrograms.quorate()));
        workload = new Workload(cluster, PACE);
    }

    private static List<String> withTransport(String transport) {
        List<String> flags = new ArrayList<>(FLAGS);
        flags.add("--peer-transport=" + transport);
        return flags;
    }

    void bootstrap(Path work) throws IOException, InterruptedException {
        for (int i = 0; i < ENGINES.size(); i++) {
            disks.add(new Disk(work.resolve(ENGINES.get(i)).resolve("data")));
            prepare(i, command -> {});
            member(i).spawn(cluster.initialCluster(), "new");
        }
        for (Member member : cluster.members()) {
            member.process().awaitReady();
        }
    }

    ClusterProcess cluster() {
        return cluster;
    }

    Workload workload() {
        return workload;
    }

    Member member(int number) {
        return cluster.member(number);
    }

    Disk disk(int number) {
        return disks.get(number);
    }

    /** Returns whether the member still has the id that follows from the initial cluster. */
    boolean isFounder(int number) {
        return !replaced.contains(number);
    }

    int refusals() {
        return refusals;
    }

    /** Sets the command of the later starts of a member: the usual one, with a change. */
    void prepare(int number, Consumer<ServerCommand> change) {
        member(number).adjust(command -> {
            command.flags("--storage=" + ENGINES.get(number)).javaOptions("-XX:TieredStopAtLevel=1 -Xmx256m");
            change.accept(command);
            command.process(builder -> builder.command().addAll(0, disk(number).commandPrefix()));
        });
    }

    /** Kills a member and starts it with a change of the usual command. It must become ready. */
    void restart(int number, Consumer<ServerCommand> change) throws IOException, InterruptedException {
        member(number).process().kill();
        prepare(number, change);
        member(number).restart();
    }

    /**
     * Waits until a member has logged a pattern or has ended, and returns whether it runs. A timeout fails the test.
     */
    boolean runsUntil(int number, String pattern) {
        Member member = member(number);
        return Conditions.retry(
                        member.name() + " to log \"" + pattern + "\" or to end",
                        () -> member.isRunning() ? hasLogged(number, pattern) ? 1 : 0 : -1,
                        state -> state != 0)
                > 0;
    }

    /** Waits for the end of a member, whose last lines must match the pattern of a cause with its remedy. */
    void assertRefused(int number, String pattern) throws IOException, InterruptedException {
        int code = member(number).process().awaitEnd();
        assertThat(code).as("exit code of %s", member(number).name()).isEqualTo(1);
        assertThat(errors(number)).as("errors of %s", member(number).name()).containsPattern(pattern);
        refusals++;
    }

    boolean hasLogged(int number, String pattern) throws IOException {
        return member(number).process().log().stream()
                .anyMatch(Pattern.compile(pattern).asPredicate());
    }

    /** Returns the last messages of a member above the level info, without their stack traces. */
    String errors(int number) throws IOException {
        List<String> lines = member(number).process().log().stream()
                .filter(line -> !line.contains("\"level\":\"info\"") && !line.startsWith("\t"))
                .map(line -> line.replaceFirst("^\\{.*?\"msg\":", "").replaceFirst(",\"stacktrace\":.*", ""))
                .toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - 3), lines.size()));
    }

    /** Describes the members that have ended. */
    String ended() throws IOException {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < disks.size(); i++) {
            if (!member(i).isRunning()) {
                text.append("; ").append(member(i).name()).append(" is down: ").append(errors(i));
            }
        }
        return text.toString().replace('\n', ' ');
    }

    void wipe(int number) throws IOException {
        DurableFiles.deleteTree(disk(number).files().resolve("member"));
    }

    /** Removes a member that is down, adds it again, and starts it on an empty directory. */
    void replace(int number) throws IOException, InterruptedException {
        int through = (number + 1) % ENGINES.size();
        String url = member(number).peerUrl();
        workload.write(through, "settled", 0); // a change without a leader would wait for its timeout
        Conditions.await("the removal of " + url, () -> {
            Optional<Long> id = id(through, url);
            id.ifPresent(old ->
                    tryCall(through, MemberRemoveRequest.newBuilder().setID(old).build()));
            return id.isEmpty();
        });
        Conditions.await("the addition of " + url, () -> {
            tryCall(through, MemberAddRequest.newBuilder().addPeerURLs(url).build());
            return id(through, url).isPresent();
        });
        workload.write((number + 2) % ENGINES.size(), "settled", 0); // the new member may ask this one
        wipe(number);
        replaced.add(number);
        prepare(number, command -> {});
        member(number).spawn(cluster.initialCluster(), "existing");
        member(number).process().awaitReady();
    }

    private Optional<Long> id(int through, String peerUrl) {
        Message request = MemberListRequest.newBuilder().setLinearizable(true).build();
        return ((MemberListResponse) call(through, request))
                .getMembersList().stream()
                        .filter(member -> member.getPeerURLsList().contains(peerUrl))
                        .map(member -> member.getID())
                        .findFirst();
    }

    /** Repeats a request until it succeeds. */
    Message call(int through, Message request) {
        return Conditions.retry("a response to " + request, () -> tryCall(through, request), Optional::isPresent)
                .orElseThrow();
    }

    /** Sends a request once, and returns the response if it has succeeded. */
    Optional<Message> tryCall(int through, Message request) {
        try {
            return Optional.of(Rpc.call(workload.channel(through), request, 10_000));
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        workload.close();
        cluster.close();
        disks.forEach(Disk::close);
    }
}
