/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.testing.FileTrace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlanTest {
    private static final String VERSION_1 =
            "cXVvcmF0ZSByb2xsYmFjayBwbGFuIDEKU5DjQVPUqnyCAAAABi9hcHAvNwAAAAcvYXBwLzcAAQAAABMKBi9hcHAvNxA2GDYgASoDbmV3"
                    + "AAAAJAoGL2FwcC83EAkYCSABKhS5RyN8Tn/VuLEEEhGvYuZzmuiW0QDWqy0x";

    @Test
    void readsVersion1(@TempDir Path work) throws IOException {
        Path file = Files.write(work.resolve("plan"), Base64.getDecoder().decode(VERSION_1));
        Bytes key = Bytes.utf8("/app/7");
        List<Plan.Change> changes = new ArrayList<>();
        try (Plan plan = Plan.open(file, false)) {
            plan.passTo(changes::add);
            assertThat(plan.header.clusterId()).isEqualTo(0x90e34153d4aa7c82L);
            assertThat(plan.header.range()).isEqualTo(new KeyRange(key, Bytes.utf8("/app/7\0")));
            assertThat(plan.revision()).isEqualTo(54);
            assertThat(plan.journal.rollback.isInDoubt(changes.get(0))).isTrue();
        }

        assertThat(changes).hasSize(1);
        assertThat(changes.get(0).before()).isEqualTo(new KeyValue(key, 54, 54, 1, Bytes.utf8("new"), 0));
        assertThat(changes.get(0).after().value().length()).isEqualTo(20);
    }

    @Test
    void syncsANewPlanAndItsName(@TempDir Path work) throws IOException {
        Plan.Header header = new Plan.Header(1, KeyRange.prefix(Bytes.utf8("/app")), 2, Bytes.EMPTY);

        assertThat(FileTrace.of(work, root -> Plan.write(root.resolve("plan"), header, sink -> {})))
                .containsExactly("write plan", "sync plan", "sync .");
    }

    @Test
    void syncsTheFormatNumberAndEachRecordOfTheJournal(@TempDir Path work) throws IOException {
        Files.write(work.resolve("plan"), Base64.getDecoder().decode(VERSION_1));
        FileTrace trace = new FileTrace(work);
        try (Plan plan = Plan.open(trace.root().resolve("plan"), true)) {
            plan.upgrade();
            assertThat(trace.take()).containsExactly("write plan", "sync plan");
            plan.journal.rollback.recordFinished(false);
            assertThat(trace.take()).containsExactly("write plan", "sync plan");
        }
    }
}
