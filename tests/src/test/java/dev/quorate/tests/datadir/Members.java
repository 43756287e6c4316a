/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.server.config.Flags;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Starts members, and writes seeded data to them. */
public final class Members {
    static final List<String> ENGINES = List.of("bbolt", "rocksdb", "h2");

    private static final long LEASE = 77;

    private Members() {}

    /** Starts a member. The directory of the log may be null. */
    public static EmbeddedMember start(Path data, @Nullable Path wal, String engine) {
        return EmbeddedMember.on(data)
                .storage(engine)
                .configure(config -> config.with(Flags.WAL_DIR, Optional.ofNullable(wal)))
                .start();
    }

    /** Writes several revisions of some keys, with and without a lease. */
    static void fill(EmbeddedMember member, Random random) {
        member.leases().grant(new LeaseGrantRequest(3600, LEASE)).join();
        for (int i = 20 + random.nextInt(20); i > 0; i--) {
            byte[] value = new byte[random.nextInt(3000)];
            random.nextBytes(value);
            PutRequest put = PutRequest.of(Bytes.utf8("key" + random.nextInt(15)), Bytes.wrap(value));
            member.kv().put(random.nextBoolean() ? put : put.withLease(LEASE)).join();
        }
    }

    /** Creates a stopped member with data, and returns its {@link #content(EmbeddedMember)}. */
    public static String create(Path data, @Nullable Path wal, String engine, Random random) {
        try (EmbeddedMember member =
                start(ObservedFiles.quick(data), wal == null ? null : ObservedFiles.quick(wal), engine)) {
            fill(member, random);
            return content(member);
        }
    }

    /** Returns revision, hash of all keys, and leases. */
    public static String content(EmbeddedMember member) {
        HashKvResponse keys = member.maintenance().hashKv(0).join();
        return keys.hashRevision() + " " + keys.hash() + " "
                + member.leases().timeToLive(LEASE, true).join().keys().stream()
                        .sorted()
                        .toList();
    }

    /** Starts a member as {@code quorated} does without {@code --storage}, and returns its content. */
    public static String content(Path data, @Nullable Path wal) {
        try (EmbeddedMember member = start(data, wal, DataDir.storedEngine(data).orElse("h2"))) {
            return content(member);
        }
    }

    /** Saves a snapshot with new data, and returns its content. */
    static String save(Path file, Random random) throws IOException {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            fill(member, random);
            try (SnapshotStream stream = member.maintenance().snapshot().join();
                    OutputStream out = Files.newOutputStream(file)) {
                for (SnapshotResponse piece = stream.next(); piece != null; piece = stream.next()) {
                    piece.blob().writeTo(out);
                }
            }
            return content(member);
        }
    }
}
