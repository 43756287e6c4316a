/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Cluster whose members are processes, each of them real etcd or Quorate. Tests can kill, stop, suspend and restart
 * members one by one, and inspect them with the real etcdctl. Closing the cluster kills all members. Not thread-safe.
 */
public final class ClusterProcess implements AutoCloseable {

    private static final Pattern MEMBER_ID = Pattern.compile("\"member_id\":([0-9]+)");
    private static final Pattern LEADER = Pattern.compile("\"leader\":([0-9]+)");
    private static final Pattern HASH = Pattern.compile("\"hash\":([0-9]+)");

    private final Path work;
    private final Network network;
    private final List<String> flags;
    private final List<Member> members = new ArrayList<>();
    private int createdMembers;

    /**
     * Creates a cluster without members.
     *
     * @param work folder for the data and the logs of the members
     * @param network network between the members; it is closed with the cluster
     * @param flags additional flags for all members
     */
    public ClusterProcess(Path work, Network network, List<String> flags) {
        this.work = work;
        this.network = network;
        this.flags = List.copyOf(flags);
    }

    /**
     * Bootstraps a cluster and waits until all members are ready.
     *
     * @param programs the program of each member
     * @return this cluster
     * @throws IOException if a member does not become ready
     * @throws InterruptedException if the caller is interrupted
     */
    public ClusterProcess bootstrap(List<Path> programs) throws IOException, InterruptedException {
        for (Path program : programs) {
            createMember("infra" + createdMembers, program);
        }
        for (Member member : members) {
            member.spawn(initialCluster(), "new");
        }
        for (Member member : members) {
            member.process().awaitReady();
        }
        return this;
    }

    /**
     * Restarts all members and waits until they are ready. None of them may be running.
     *
     * @throws IOException if a member does not become ready
     * @throws InterruptedException if the caller is interrupted
     */
    public void restartAll() throws IOException, InterruptedException {
        for (Member member : members) {
            member.spawn();
        }
        for (Member member : members) {
            member.process().awaitReady();
        }
    }

    public static ClusterProcess onLoopback(Path work, List<Path> programs, String... flags)
            throws IOException, InterruptedException {
        ClusterProcess cluster = new ClusterProcess(work, new LoopbackNetwork(), List.of(flags));
        try {
            return cluster.bootstrap(programs);
        } catch (IOException | InterruptedException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /** Creates a member in the list of this object. The cluster itself does not know it yet. */
    public Member createMember(String name, Path program) {
        int number = createdMembers++;
        Member member = new Member(
                name,
                program,
                network.host(number),
                network.commandPrefix(number),
                work.resolve(name),
                Transports.withTransport(program, flags));
        members.add(member);
        return member;
    }

    /** Removes a member from the list of this object after the cluster has removed it. */
    public void discard(Member member) {
        members.remove(member);
    }

    /** Adds a member to the cluster and starts it, without waiting until it is ready. */
    public Member join(String name, Path program, String... options) throws IOException, InterruptedException {
        String currentEndpoints = endpoints();
        Member member = createMember(name, program);
        List<String> add = new ArrayList<>(List.of("member", "add", name, "--peer-urls=" + member.peerUrl()));
        add.addAll(List.of(options));
        retryUntilSuccess(() -> Program.etcdctl(
                currentEndpoints,
                add.toArray(String[]::new))); // rejected as unhealthy for a while after each membership change
        member.spawn(initialCluster(), "existing");
        return member;
    }

    /**
     * Returns the members.
     *
     * @return unmodifiable list in order of creation
     */
    public List<Member> members() {
        return Collections.unmodifiableList(members);
    }

    /**
     * Returns a member.
     *
     * @param number its position in the list
     * @return the member
     */
    public Member member(int number) {
        return members.get(number);
    }

    /**
     * Returns the network between the members.
     *
     * @return the network given to the constructor
     */
    public Network network() {
        return network;
    }

    public String initialCluster() {
        return members.stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
    }

    public String endpoints() {
        return members.stream().map(Member::endpoint).collect(Collectors.joining(","));
    }

    /** Runs etcdctl with the endpoints of all members. */
    public Program etcdctl(String... arguments) throws IOException, InterruptedException {
        return Program.etcdctl(endpoints(), arguments);
    }

    /** Repeats a command until it succeeds, and returns its output. */
    public static String retryUntilSuccess(Conditions.Attempt<Program> attempt) {
        return Conditions.retry("the success of a command", attempt, result -> result.exitCode() == 0)
                .out();
    }

    /** Returns the id of a member in hexadecimal, as etcdctl expects it. */
    public String id(Member member) throws IOException, InterruptedException {
        return Long.toHexString(number(MEMBER_ID, status(member)));
    }

    /** Returns the current leader and waits for an election if there is none. */
    public Member leader() throws IOException, InterruptedException {
        return Conditions.retry("a leader", this::findLeader, Optional::isPresent)
                .orElseThrow();
    }

    private Optional<Member> findLeader() throws IOException, InterruptedException {
        for (Member member : members) {
            Program result = member.isRunning() ? member.etcdctl("endpoint", "status", "-w", "json") : null;
            if (result != null
                    && result.exitCode() == 0
                    && number(MEMBER_ID, result.out()) == number(LEADER, result.out())) {
                return Optional.of(member);
            }
        }
        return Optional.empty();
    }

    /** Transfers leadership to a member, unless it leads already. */
    public void makeLeader(Member member) throws IOException, InterruptedException {
        Member leader = leader();
        if (!leader.equals(member)) {
            String id = id(member);
            retryUntilSuccess(() -> leader().etcdctl("move-leader", id));
        }
    }

    private static String status(Member member) throws IOException, InterruptedException {
        return retryUntilSuccess(() -> member.etcdctl("endpoint", "status", "-w", "json"));
    }

    private static long number(Pattern pattern, String text) {
        Matcher found = pattern.matcher(text);
        return found.find() ? Long.parseUnsignedLong(found.group(1)) : 0;
    }

    /**
     * Returns the key-value hash of each member at the current revision of the cluster. Waits until all members have
     * applied that revision.
     */
    public List<Long> hashes() throws IOException, InterruptedException {
        String revision = String.valueOf(number(
                Pattern.compile("\"revision\":([0-9]+)"),
                retryUntilSuccess(() -> etcdctl("get", "none", "-w", "json"))));
        List<Long> hashes = new ArrayList<>();
        for (Member member : members) {
            String output =
                    retryUntilSuccess(() -> member.etcdctl("endpoint", "hashkv", "--rev=" + revision, "-w", "json"));
            hashes.add(number(HASH, output));
        }
        return hashes;
    }

    @Override
    public void close() {
        members.forEach(Member::close);
        network.close();
    }
}
