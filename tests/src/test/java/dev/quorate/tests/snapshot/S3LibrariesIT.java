/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The libraries of the adapter for buckets, as a part of the distribution. */
class S3LibrariesIT {
    /** A class-data archive has the classes that its program has loaded in a run without a bucket. */
    @ParameterizedTest
    @ValueSource(strings = {"etcd", "etcdctl"})
    void loadsNoneOfTheirClassesWithoutABucket(String launcher) throws IOException, InterruptedException {
        Program listing = Program.run(
                List.of(TestPrograms.quorate().resolveSibling(launcher).toString(), "--help"),
                Map.of("QUORATE_JAVA_OPTS", "-XX:+PrintSharedArchiveAndExit"));

        assertThat((listing.out() + listing.err()).lines())
                .anyMatch(line -> line.contains(" dev.quorate."))
                .noneMatch(line -> line.matches(".* (software.amazon|com.exceptionfactory|dev.quorate.s3)\\..*"));
    }

    @Test
    void logsNoCredentialsAtTheLevelDebug(@TempDir Path work) throws IOException, InterruptedException {
        Map<String, String> environment = Map.of(
                "AWS_EC2_METADATA_DISABLED", "true",
                "AWS_ACCESS_KEY_ID", "hidden-id",
                "AWS_SECRET_ACCESS_KEY", "hidden-key",
                "AWS_SESSION_TOKEN", "hidden-token");
        try (ServerProcess server = ServerCommand.quorate(work)
                .flags("--log-level=debug", "--backup-url=s3://backups?endpoint=" + ServerCommand.url(Ports.next()))
                .process(process -> process.environment().putAll(environment))
                .start()) {
            server.awaitLine("s3://backups at http://"); // a signed request has failed
            assertThat(server.log()).noneMatch(line -> line.contains("hidden-"));
        }
    }
}
