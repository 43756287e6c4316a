/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The contract for {@code file:} and {@code http}. */
@Tag("alone") // races lock timeouts of milliseconds against the responses of three members
class QuorateContractIT {
    @Nested
    class H2 extends OnDisk {
        H2() {
            super("h2");
        }
    }

    @Nested
    @Tag("extended")
    class RocksDb extends OnDisk {
        RocksDb() {
            super("rocksdb");
        }
    }

    @Nested
    @Tag("extended")
    class Bbolt extends OnDisk {
        Bbolt() {
            super("bbolt");
        }
    }

    @Nested
    class QuorateCluster extends Remote {
        QuorateCluster() {
            super(() -> Collections.nCopies(3, TestPrograms.quorate()));
        }
    }

    @Nested
    class Etcd extends Remote {
        Etcd() {
            super(() -> List.of(TestPrograms.etcdProgramOrSkip("etcd")));
        }
    }

    abstract static class OnDisk extends QuorateContract {
        private final String engine;

        OnDisk(String engine) {
            this.engine = engine;
        }

        @Override
        String start(Path directory) {
            return "file:" + directory.resolve("data") + "?storage=" + engine;
        }
    }

    abstract static class Remote extends QuorateContract {
        private final Supplier<List<Path>> programs;
        private @Nullable ClusterProcess cluster;

        Remote(Supplier<List<Path>> programs) {
            this.programs = programs;
        }

        @Override
        String start(Path directory) throws IOException, InterruptedException {
            // An election on a busy machine would fail writes.
            cluster = ClusterProcess.onLoopback(directory, programs.get(), "--election-timeout=5000");
            return cluster.members().stream()
                    .map(member -> member.endpoint().replaceFirst("^(http://)?", "http://"))
                    .collect(Collectors.joining(","));
        }

        @Override
        void stop() {
            if (cluster != null) {
                cluster.close();
            }
        }
    }
}
