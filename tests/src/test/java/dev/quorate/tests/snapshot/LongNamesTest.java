/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.SimpleTokens;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RoleRecord;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.ImportedStore;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The name of a user or a role is the key of its row, and etcd's file format limits keys to 32,768 bytes. */
@Timeout(120)
class LongNamesTest {
    private static final String LONGEST = "\u00e9".repeat(16_384);
    private static final Bytes TOO_LONG = Bytes.utf8("r".repeat(40_000));

    @TempDir
    Path work;

    private long mark;

    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "h2", "rocksdb"})
    @Tag("slow")
    void refusesALongNameBeforeTheProposal(String storage) {
        Bytes longKey = Bytes.utf8("k".repeat(1 << 20)); // a key of a client is part of a value
        try (EmbeddedMember member = EmbeddedMember.on(work).storage(storage).start()) {
            member.auth().roleAdd(LONGEST).join();
            member.auth().userAdd(new AuthUserAddRequest(LONGEST, "", true)).join();
            member.kv().put(PutRequest.of(longKey, Bytes.EMPTY)).join();
            member.kv().range(RangeRequest.of(longKey)).join();
            long index = member.maintenance().status().join().raftIndex();

            assertThatThrownBy(member.auth().roleAdd(LONGEST + "r")::join)
                    .hasMessageContaining("role name is too long: it has 32769 bytes, the limit is 32768");
            assertThatThrownBy(member.auth().userAdd(new AuthUserAddRequest(LONGEST + "u", "secret", false))::join)
                    .hasMessageContaining("user name is too long");

            assertThat(member.maintenance().status().join().raftIndex()).isEqualTo(index);
        }
        try (EmbeddedMember member = EmbeddedMember.on(work).storage(storage).start();
                SnapshotStream snapshot = member.maintenance().snapshot().join()) {
            assertThat(snapshot.next()).isNotNull();
            assertThat(member.auth().roleList().join().names()).containsExactly(LONGEST);
            assertThat(member.kv().range(RangeRequest.of(longKey)).join().count())
                    .isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "h2", "rocksdb"})
    void appliesTheLongNamesInALogOfAnEarlierRelease(String storage) {
        try (StorageEngine engine = open(storage)) {
            AuthStore added = apply(engine, (auth, batch) -> {
                auth.add(new AuthCommand.RoleAdd(TOO_LONG), batch);
                auth.add(new AuthCommand.UserAdd(TOO_LONG, Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY), batch);
            });
            assertThat(added.state().roles()).containsOnlyKeys(TOO_LONG);
            assertThat(added.state().users()).containsOnlyKeys(TOO_LONG);

            AuthStore deleted = apply(engine, (auth, batch) -> {
                auth.delete(new AuthCommand.RoleDelete(TOO_LONG), batch);
                auth.delete(new AuthCommand.UserDelete(TOO_LONG), batch);
            });
            assertThat(deleted.state().roles()).isEmpty();
            assertThat(deleted.state().users()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "rocksdb"})
    void deletesALongNameThatAnEarlierReleaseHasStored(String storage) {
        try (StorageEngine engine = open(storage)) {
            Bytes row = new RoleRecord(TOO_LONG, List.of()).encode();
            engine.write(new WriteBatch().put(Buckets.AUTH_ROLES, TOO_LONG, row), ++mark);

            AuthStore deleted =
                    apply(engine, (auth, batch) -> auth.delete(new AuthCommand.RoleDelete(TOO_LONG), batch));

            assertThat(deleted.state().roles()).isEmpty();
        }
    }

    @Test
    void refusesALongNameInAMigration() {
        try (ImportedStore store = ImportedStore.inMemory()) {
            store.role(LONGEST, List.of());

            assertThatThrownBy(() -> store.role(LONGEST + "r", List.of())).hasMessageContaining("delete the role");
            assertThatThrownBy(() -> store.user(LONGEST + "u", "", List.of())).hasMessageContaining("delete the user");
        }
    }

    private StorageEngine open(String storage) {
        return ServiceLoader.load(StorageEngineProvider.class).stream()
                .map(ServiceLoader.Provider::get)
                .filter(provider -> provider.name().equals(storage))
                .findFirst()
                .orElseThrow()
                .open(work, Buckets.ALL);
    }

    /** Applies commands, checks that the store fits into a snapshot, and reads users and roles from it again. */
    private AuthStore apply(StorageEngine engine, BiConsumer<AuthStore, WriteBatch> commands) {
        WriteBatch batch = new WriteBatch();
        commands.accept(new AuthStore(engine, new SimpleTokens(1, 1, false)), batch);
        engine.write(batch, ++mark);
        engine.flush();
        SnapshotFormat format =
                ServiceLoader.load(SnapshotFormat.class).findFirst().orElseThrow();
        assertThat(format.image(engine, Buckets.ALL).sizeBytes()).isPositive();
        return new AuthStore(engine, new SimpleTokens(1, 1, false));
    }
}
