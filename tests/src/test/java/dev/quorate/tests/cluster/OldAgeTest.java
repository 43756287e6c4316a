/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Entry;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.testing.H2Age;
import dev.quorate.membership.Membership;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts with a store as years of use leave it: it has removed 7,000 members, and H2's chunk IDs are about to wrap. */
@Tag("slow")
@Timeout(60)
class OldAgeTest extends AutopilotInstances {
    private static final List<String> KEYS =
            IntStream.range(0, 10).mapToObj(i -> "k/" + i).toList();

    private final Set<Long> removed =
            new Random(TestSeed.VALUE).longs(7_000).boxed().collect(Collectors.toSet());

    private EmbeddedMember startOld() {
        return EmbeddedMember.on(work.resolve("old"))
                .storage("h2")
                .memoryBytes(64 << 20)
                .start();
    }

    private Path store(String name) {
        return DataDir.member(work.resolve(name)).resolve("store-h2");
    }

    private StorageEngine open(String name) {
        return StorageEngines.named("h2").open(store(name), Buckets.ALL);
    }

    private Path saveOldStore() throws IOException {
        startOld().close();
        try (StorageEngine engine = open("old")) {
            WriteBatch batch = new WriteBatch();
            removed.forEach(id -> batch.put(Buckets.MEMBERS_REMOVED, MemberRecords.key(id), MemberRecords.REMOVED));
            engine.write(batch, engine.durableMark());
            H2Age.nearWrap(engine, 2);
        }
        for (String key : KEYS) { // each run commits, so the IDs reach those of the live chunks from before the wrap
            try (EmbeddedMember member = startOld()) {
                member.client().put(key, "value");
            }
        }
        try (StorageEngine engine = open("old")) {
            assertThat(H2Age.lastChunkId(engine)).as("the ID after the wrap").isLessThan(1_000);
        }
        Path snapshot = work.resolve("old.db");
        try (EmbeddedMember member = startOld()) {
            save(member, snapshot);
        }
        return snapshot;
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "grpc"})
    void emptySeedsRestoreTheSnapshotOfAnOldStore(String transport) throws Exception {
        Map<String, EmbeddedMember> members =
                startAll(SEEDS, "storage=h2", "peer-transport=" + transport, "initial-snapshot=" + saveOldStore());

        for (EmbeddedMember member : members.values()) {
            confirm(() -> assertThat(member.client().list("k/").map(Entry::key)).isEqualTo(KEYS));
        }
        members.values().forEach(EmbeddedMember::close);
        for (String seed : SEEDS) {
            try (StorageEngine engine = open(seed)) {
                assertThat(removed).allMatch(Membership.restore(engine).removed()::contains);
            }
        }
    }
}
