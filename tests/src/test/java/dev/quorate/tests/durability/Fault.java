/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Network;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** Faults of a cluster. Killed and suspended members run again when {@link #inject} returns. */
enum Fault {
    /** Kills a random member and restarts it. */
    KILL_ONE(false) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            Member one = any(cluster, random);
            one.process().kill();
            pauseRandomly(random);
            one.restart();
        }
    },
    /** Kills the leader and restarts it. */
    KILL_LEADER(false) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            Member leader = cluster.leader();
            leader.process().kill();
            pauseRandomly(random);
            leader.restart();
        }
    },
    /** Kills all members at once and restarts them. */
    KILL_ALL(false) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            for (Member member : cluster.members()) {
                member.process().handle().destroyForcibly();
            }
            for (Member member : cluster.members()) {
                member.process().kill();
            }
            cluster.restartAll();
        }
    },
    /** Suspends the leader, which resumes as a stale leader. */
    PAUSE_LEADER(false) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            suspend(cluster.leader(), random);
        }
    },
    /** Suspends a random member. */
    PAUSE_ONE(false) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            suspend(any(cluster, random), random);
        }
    },
    /** Isolates the leader. The remaining majority elects a new one. */
    MINORITY_LEADER(true) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            isolate(cluster, cluster.members().indexOf(cluster.leader()), true);
            pauseRandomly(random);
        }
    },
    /** Isolates a random member, so that the leader may stay with the majority. */
    MAJORITY(true) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            isolate(cluster, random.nextInt(cluster.members().size()), true);
            pauseRandomly(random);
        }
    },
    /** Cuts all connections between members. */
    SPLIT(true) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            for (int i = 0; i < cluster.members().size(); i++) {
                isolate(cluster, i, true);
            }
            pauseRandomly(random);
        }
    },
    /** Each member reaches only the next one. */
    RING(true) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            int size = cluster.members().size();
            for (int i = 0; i < size; i++) {
                for (int j = 0; j < size; j++) {
                    cluster.network().cut(i, j, j != (i + 1) % size);
                }
            }
            pauseRandomly(random);
        }
    },
    /** Cuts the connection between two members. Both still reach all other members. */
    BRIDGE(true) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            int size = cluster.members().size();
            int one = random.nextInt(size);
            int other = (one + 1) % size;
            cluster.network().cut(one, other, true);
            cluster.network().cut(other, one, true);
            pauseRandomly(random);
        }
    },
    /** Cuts all incoming or all outgoing connections of one member. */
    ONE_WAY(true) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            int one = random.nextInt(cluster.members().size());
            boolean incoming = random.nextBoolean();
            for (int i = 0; i < cluster.members().size(); i++) {
                cluster.network().cut(incoming ? i : one, incoming ? one : i, true);
            }
            pauseRandomly(random);
        }
    },
    /** Isolates the leader and reconnects it in quick succession. */
    FLAPPING(true) {
        @Override
        void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException {
            int one = cluster.members().indexOf(cluster.leader());
            for (int i = 0; i < 8; i++) {
                isolate(cluster, one, i % 2 == 0);
                Conditions.pause(Duration.ofMillis(50 + random.nextInt(700)));
            }
        }
    };

    private static final int HOLD_MILLIS_MAX = 3000;

    private final boolean cutsConnections;

    Fault(boolean cutsConnections) {
        this.cutsConnections = cutsConnections;
    }

    /** Returns whether the fault cuts connections, which requires a {@link NamespaceNetwork}. */
    boolean cutsConnections() {
        return cutsConnections;
    }

    /** Injects the fault for a random time. Cut connections stay cut until {@link #heal}. */
    abstract void inject(ClusterProcess cluster, Random random) throws IOException, InterruptedException;

    static void heal(ClusterProcess cluster) throws IOException, InterruptedException {
        for (int i = 0; i < cluster.members().size(); i++) {
            isolate(cluster, i, false);
        }
    }

    private static void isolate(ClusterProcess cluster, int one, boolean cut) throws IOException, InterruptedException {
        Network network = cluster.network();
        for (int i = 0; i < cluster.members().size(); i++) {
            network.cut(i, one, cut);
            network.cut(one, i, cut);
        }
    }

    private static Member any(ClusterProcess cluster, Random random) {
        List<Member> members = cluster.members();
        return members.get(random.nextInt(members.size()));
    }

    private static void suspend(Member member, Random random) throws IOException, InterruptedException {
        member.process().signal("STOP");
        pauseRandomly(random);
        member.process().signal("CONT");
    }

    private static void pauseRandomly(Random random) throws InterruptedException {
        Conditions.pause(Duration.ofMillis(random.nextInt(HOLD_MILLIS_MAX)));
    }
}
