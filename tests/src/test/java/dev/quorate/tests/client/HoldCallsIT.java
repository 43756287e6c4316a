/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Locks on etcd, which lacks the RPCs of {@code quoratepb.Holds}. */
@Timeout(240)
class HoldCallsIT {
    @Test
    void reportsEachLossOnEtcd(@TempDir Path folder) throws Exception {
        try (ServerProcess etcd = ServerProcess.start(TestPrograms.etcdProgramOrSkip("etcd"), folder, List.of())) {
            HoldCallsTest.assertReportsEachLoss("http://" + etcd.endpoint());
        }
    }
}
