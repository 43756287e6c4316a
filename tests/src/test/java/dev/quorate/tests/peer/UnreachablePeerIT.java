/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log names the cause if a peer has never answered. */
@Tag("extended")
class UnreachablePeerIT {
    private static final String WARNING = "cannot connect to remote peer";

    @Test
    void logsWhyTheTransportOverGrpcCannotConnect(@TempDir Path work) throws IOException, InterruptedException {
        String own = ServerCommand.url(Ports.next());
        String absent = ServerCommand.url(Ports.next());
        try (ServerProcess server = ServerCommand.quorate(work)
                .member("a", own)
                .cluster("a=" + own + ",b=" + absent)
                .flags("--peer-transport=grpc")
                .spawn()) {
            server.awaitLine(WARNING);

            assertThat(server.log())
                    .filteredOn(line -> line.contains(WARNING))
                    .singleElement()
                    .asString()
                    .contains(absent, "Connection refused")
                    .doesNotContain("Exception");
        }
    }
}
