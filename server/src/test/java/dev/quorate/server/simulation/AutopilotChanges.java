/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.AutopilotSimulation.ELECTION_MILLIS;

import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.Member;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Changes the seeds or the peer URLs of a whole cluster, under writes and crashes. It follows the manual as a
 * StatefulSet does: from the last pod to the first, and only when the previous one is ready.
 */
final class AutopilotChanges {
    private final AutopilotSimulation world;
    private final List<Pod> pods;
    private String scheme = "http";
    private String domain = "";

    AutopilotChanges(AutopilotSimulation world) {
        this.world = world;
        pods = world.pods;
    }

    void run() {
        Pod last = lastFirst().get(0);
        if (!last.seed && world.dice(2) == 0) {
            world.kill(last);
            last.url = "http://moved:2380";
            world.network.route(last);
            world.awaitUnderLoad("a learner joins anew at another address", world::isWhole);
            restart(last);
            world.awaitUnderLoad("a learner joins anew at another address", world::isWhole);
        }
        if (world.dice(4) == 0) {
            changeAllAddresses();
        }
        if (world.dice(2) == 0) {
            moveToHttps();
        }
        resize(1 + 2 * world.dice(3));
        if (seedCount() > 1) {
            dropVotersFromList();
        }
        resize(1 + 2 * world.dice(3));
    }

    /**
     * All instances get a list that omits or misspells some voters, and then the former list again. An embedded
     * instance that is not listed has the default peer URL.
     */
    void dropVotersFromList() {
        List<Long> ids = seedIds();
        int kept = 1 + world.dice(seedCount() - 1);
        boolean misspells = world.dice(2) == 0;
        InitialCluster edited = InitialCluster.parse(IntStream.range(0, misspells ? seedCount() : kept)
                .mapToObj(n -> (n < kept ? "app-" : "ap-") + n + "=" + urlOf("app-" + n))
                .collect(Collectors.joining(",")));
        for (Pod pod : lastFirst()) {
            world.kill(pod);
            pod.seeds = edited;
            if (pod.seed && !edited.members().containsKey(pod.name)) {
                pod.url = "http://localhost:2380";
            }
            world.pause(world.dice(3));
        }
        world.pause(10);
        pods.forEach(this::restart);
        world.rules.require(seedIds().equals(ids), "an edited list of seeds costs no voter its id");
        world.awaitUnderLoad("the former list of seeds leads to a whole cluster", world::isWhole);
        world.count(Kind.VOTERS_UNLISTED);
    }

    private List<Long> seedIds() {
        return pods.stream()
                .filter(pod -> pod.seed)
                .map(pod -> pod.directory.memberId())
                .toList();
    }

    /** The two former seeds are still voters, and so have a quorum. */
    void forceOnlySeedOfThree() {
        rollOut(1);
        Pod first = lastFirst().get(pods.size() - 1);
        long clusterId = first.directory.clusterId();
        world.kill(first);
        first.force = true;
        world.pause(20);
        world.rules.require(first.directory.clusterId() == clusterId, "no recovery is forced beside former seeds");
    }

    /** A seed that lists only itself cannot tell whether the cluster was recovered from another voter. */
    void passReadFaultOfOnlySeed() {
        Pod first = lastFirst().get(pods.size() - 1);
        long id = first.directory.memberId();
        pods.stream().filter(pod -> pod != first).forEach(world::stop);
        world.faults.corrupt(first, true);
        world.awaitUnderLoad("a corrupt member gives up its id", first.directory::isMarked);
        world.kill(first);
        world.faults.endReadFaults();
        first.seeds = InitialCluster.parse(first.name + "=" + first.url);
        world.pause(20);
        world.rules.require(first.directory.memberId() != id, "no id is taken back beside a silent voter");
        pods.forEach(this::restart);
        world.awaitUnderLoad("the former list of seeds leads to a whole cluster", world::isWhole);
    }

    void loseOnlySeedOfThree() {
        rollOut(1);
        loseOnlySeed(3);
    }

    private String urlOf(String name) {
        return scheme + "://" + name + domain + ":2380";
    }

    private int seedCount() {
        return (int) pods.stream().filter(pod -> pod.seed).count();
    }

    private void setSeeds(int count) {
        world.seeds = InitialCluster.parse(IntStream.range(0, count)
                .mapToObj(n -> "app-" + n + "=" + urlOf("app-" + n))
                .collect(Collectors.joining(",")));
    }

    private List<Pod> lastFirst() {
        return pods.stream()
                .sorted(Comparator.<Pod, String>comparing(pod -> pod.name).reversed())
                .toList();
    }

    private void restart(Pod pod) {
        world.kill(pod);
        boolean seed = world.seeds.members().containsKey(pod.name);
        pod.becomesSeed = seed && !pod.seed;
        pod.seed = seed;
        pod.seeds = world.seeds;
        pod.force = false;
        pod.url = urlOf(pod.name);
        world.network.route(pod);
    }

    private void awaitReady(Pod pod) {
        if (world.dice(3) == 0) {
            world.after(world.dice(2 * ELECTION_MILLIS), () -> world.kill(pods.get(world.dice(pods.size()))));
        }
        world.awaitUnderLoad("a rolling update goes on", () -> pod.process != null && pod.process.ready);
    }

    private void rollOut(int count) {
        setSeeds(count);
        for (Pod pod : lastFirst()) {
            restart(pod);
            awaitReady(pod);
        }
    }

    void resize(int count) {
        int before = seedCount();
        rollOut(count);
        if (count == 1 && before > 2 && world.dice(2) == 0) {
            loseOnlySeed(before);
            return;
        }
        for (Pod pod : lastFirst()) {
            long id = pod.directory.memberId();
            if (!pod.seed && memberOf(id).filter(row -> !row.learner()).isPresent()) {
                change(
                        ConfChange.Type.REMOVE_NODE,
                        id,
                        cluster -> cluster.memberRemove(id),
                        () -> memberOf(id).isEmpty());
            }
        }
        for (String name : world.seeds.members().keySet()) {
            if (pods.stream().noneMatch(pod -> pod.name.equals(name))) {
                world.network.route(world.addPod(name, urlOf(name)));
            }
        }
        world.awaitUnderLoad("the new seeds vote, and only they", world::isWhole);
        world.count(count < before ? Kind.SEEDS_REMOVED : Kind.SEEDS_ADDED);
    }

    /**
     * The former seeds still have a quorum, so the only one in the list must not bootstrap a cluster. It is lost during
     * a call of the leader, which then stays silent for as long as possible.
     */
    private void loseOnlySeed(int before) {
        Pod first = lastFirst().get(pods.size() - 1);
        world.pause(2);
        world.awaitUnderLoad(
                "a leader keeps calling the seeds while a voter is no seed",
                () -> first.calledMillis == world.millis() || (first.process != null && first.process.isLeader()));
        world.wipe(first);
        first.startMillis = world.millis();
        world.pause(20);
        world.rules.require(first.directory.isEmpty(), "no cluster is bootstrapped beside former seeds");
        setSeeds(before);
        for (Pod pod : pods) {
            restart(pod);
        }
        world.awaitUnderLoad("the former list of seeds leads to a whole cluster", world::isWhole);
    }

    /** The machines stop one after the other, so their logs differ. They return in another network. */
    private void changeAllAddresses() {
        for (Pod pod : pods) {
            world.stop(pod);
            world.pause(world.dice(2));
        }
        domain = ".moved";
        setSeeds(seedCount());
        pods.forEach(this::restart);
        world.pause(3);
        world.operator.recoverAtNewAddresses();
        world.repairUntilWhole();
        world.count(Kind.ALL_ADDRESSES_CHANGED);
    }

    private void moveToHttps() {
        scheme = "https";
        setSeeds(seedCount());
        for (Pod pod : lastFirst()) {
            long id = pod.directory.memberId();
            List<String> urls = List.of(urlOf(pod.name));
            boolean forgets = pods.size() > 1 && (seedCount() > 2 || !pod.seed) && world.dice(3) == 0;
            if (forgets) {
                restart(pod);
                world.pause(1);
            }
            change(
                    ConfChange.Type.UPDATE_NODE,
                    id,
                    cluster -> cluster.memberUpdate(id, urls),
                    () -> memberOf(id).stream().allMatch(row -> row.peerUrls().equals(urls)));
            if (seedCount() == 2) { // the other voter has to learn that the update is committed
                world.pause(1);
            }
            restart(pod);
            if (pod.seed && seedCount() > 2 && world.dice(4) == 0) {
                pod.directory.submit(Request.RECOVER); // no other seed is at its new URL yet
            }
            awaitReady(pod);
        }
        world.awaitUnderLoad("a cluster is whole after a change of its peer URLs", world::isWhole);
        world.count(Kind.URLS_CHANGED);
    }

    private Optional<Member> memberOf(long id) {
        long clusterId = lastFirst().get(pods.size() - 1).directory.clusterId();
        return Optional.ofNullable(world.rules.cluster(clusterId).members().get(id));
    }

    /** Repeats a request of the operator at the leader until it has taken effect. */
    private void change(ConfChange.Type type, long id, Consumer<Cluster> request, BooleanSupplier done) {
        world.rules.changesByHand(type, id);
        world.awaitUnderLoad("the operator can change the members", () -> {
            for (Pod pod : pods) {
                InstanceProcess leader = pod.process;
                if (leader != null && leader.isLeader() && world.millis() % (2 * ELECTION_MILLIS) == 0) {
                    leader.execute(() -> request.accept(
                            Objects.requireNonNull(leader.member).services().cluster()));
                }
            }
            return done.getAsBoolean();
        });
    }
}
