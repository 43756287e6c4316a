/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.io.TempDir;

/** Runs the contract of {@link Services} on each implementation. */
class ServicesContractIT {
    @Nested
    class Embedded extends ServicesContract {
        private EmbeddedMember member;

        @BeforeAll
        void start() {
            member = EmbeddedMember.inMemory().start();
        }

        @AfterAll
        void stop() {
            member.close();
        }

        @Override
        Services services() {
            return member.services();
        }

        @Override
        Services as(String user) {
            return member.as(user);
        }
    }

    @Nested
    class QuorateCluster extends Remote {
        QuorateCluster() {
            super(ChannelKind.GRPC_JAVA, () -> Collections.nCopies(3, TestPrograms.quorate()));
        }
    }

    @Nested
    class QuorateFromTheCommandLine extends Remote {
        QuorateFromTheCommandLine() {
            super(ChannelKind.COMMAND_LINE, () -> List.of(TestPrograms.quorate()));
        }
    }

    @Nested
    class Etcd37 extends Remote {
        Etcd37() {
            super(ChannelKind.GRPC_JAVA, () -> List.of(TestPrograms.etcdProgramOrSkip("etcd")));
        }
    }

    @Nested
    class Etcd35 extends Remote {
        Etcd35() {
            super(ChannelKind.GRPC_JAVA, () -> List.of(TestPrograms.etcdOrSkip("3.5")));
        }
    }

    /** Clients of one member of a cluster, a follower if there is one. Local reads of several members may differ. */
    abstract static class Remote extends ServicesContract {
        private final ChannelKind kind;
        private final Supplier<List<Path>> programs;
        private final List<RemoteServices> clients = new ArrayList<>();
        private @Nullable ClusterProcess cluster;
        private Services services;
        private String endpoint = "";

        Remote(ChannelKind kind, Supplier<List<Path>> programs) {
            this.kind = kind;
            this.programs = programs;
        }

        @BeforeAll
        void start(@TempDir Path work) throws IOException, InterruptedException {
            // An election on a busy machine would fail writes.
            cluster = ClusterProcess.onLoopback(work, programs.get(), "--bcrypt-cost=4", "--election-timeout=5000");
            for (Member member : cluster.members()) {
                endpoint = member.endpoint();
                StatusResponse status =
                        get(connect(RemoteSettings.defaults()).maintenance().status());
                if (status.leader() != status.header().memberId()) {
                    break;
                }
            }
            services = clients.getLast();
        }

        @AfterAll
        void stop() {
            clients.forEach(RemoteServices::close);
            if (cluster != null) {
                cluster.close();
            }
        }

        private Services connect(RemoteSettings settings) {
            RemoteServices client = kind.client(List.of(endpoint), settings);
            clients.add(client);
            return client;
        }

        @Override
        Services services() {
            return services;
        }

        @Override
        Services as(String user) {
            return connect(RemoteSettings.defaults().withUser(user, PASSWORD));
        }

        @Override
        int memberCount() {
            return programs.get().size();
        }
    }
}
