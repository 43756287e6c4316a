/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code rollback} and {@code history --prefix} with a real etcd. */
@Timeout(180)
@Tag("extended")
class RollbackIT {
    @TempDir
    Path work;

    @Test
    void agreesWithTheModel() throws IOException, InterruptedException {
        List<String> flags = List.of("--max-txn-ops=8", "--unsafe-no-fsync");
        try (ServerProcess etcd = ServerProcess.start(TestPrograms.etcdProgramOrSkip("etcd"), work, flags);
                Quorate store = Quorate.open("http://" + etcd.endpoint())) {
            store.put("a/1", "1");
            store.put("a/2", "2");
            store.deletePrefix("a/");
            store.put("b", "3");
            store.delete("b");
            assertThat(new InProcessCtl(etcd.endpoint())
                            .run("history a/ --prefix", "")
                            .out())
                    .endsWith("revision 3 put 1 key: a/2\nrevision 4 deleted 2 keys: a/1 a/2\n");

            new RollbackModel(store.services(), etcd.endpoint(), work, TestSeed.VALUE).run(10);
        }
    }
}
