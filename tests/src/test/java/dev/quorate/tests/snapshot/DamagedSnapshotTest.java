/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.text.FailureText;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.SnapshotRestore;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damaged snapshot files are refused, or restored without a difference. */
@Tag("slow")
class DamagedSnapshotTest {
    private static final int KEYS = 60;
    private static final int HASH_LENGTH = 32;
    private static final int PAGE = 4096;

    private final long seed = TestSeed.VALUE;
    private final Random random = new Random(seed);

    @TempDir
    Path work;

    private byte[] whole = new byte[0];
    private int savedHash;

    @BeforeEach
    void save() throws IOException {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            for (int i = 0; i < 2 * KEYS; i++) {
                byte[] value = new byte[random.nextInt(1000)];
                random.nextBytes(value);
                member.kv()
                        .put(PutRequest.of(Bytes.utf8("key" + i % KEYS), Bytes.wrap(value)))
                        .join();
            }
            savedHash = member.maintenance().hashKv(0).join().hash();
            Path file = work.resolve("saved");
            try (SnapshotStream stream = member.maintenance().snapshot().join();
                    OutputStream out = Files.newOutputStream(file)) {
                for (SnapshotResponse piece = stream.next(); piece != null; piece = stream.next()) {
                    piece.blob().writeTo(out);
                }
            }
            whole = Files.readAllBytes(file);
        }
    }

    /** Changes a few bits, sets a part to zero, or removes the end. */
    private byte[] damage() {
        byte[] damaged = whole.clone();
        int at = random.nextInt(whole.length);
        switch (random.nextInt(4)) {
            case 0 -> damaged = Arrays.copyOf(damaged, at);
            case 1 -> Arrays.fill(damaged, at, Math.min(whole.length, at + 1 + random.nextInt(PAGE)), (byte) 0);
            default -> {
                for (int flips = 1 + random.nextInt(3); flips > 0; flips--) {
                    damaged[at] ^= (byte) (1 << random.nextInt(8));
                    at = random.nextInt(whole.length) / PAGE * PAGE + random.nextInt(100); // headers of pages
                    at = Math.min(at, whole.length - 1);
                }
            }
        }
        return damaged;
    }

    /** Returns the hash of the restored keys, or the reason why the file was refused. */
    private Object restore(byte[] bytes, int number) throws IOException {
        Path file = work.resolve("damaged");
        Path target = work.resolve("target" + number);
        Files.write(file, bytes);
        try {
            SnapshotRestore.of(file, target).storage("h2").bumpRevision(0).run();
        } catch (SnapshotException e) {
            assertThat(target).as("%s, seed %d", number, seed).doesNotExist();
            return FailureText.of(e);
        } catch (RuntimeException e) {
            throw new AssertionError("snapshot " + number + " of seed " + seed, e);
        }
        try (EmbeddedMember member = EmbeddedMember.on(target).storage("h2").start()) {
            HashKvResponse restored = member.maintenance().hashKv(0).join();
            return restored.hash();
        }
    }

    @Test
    void refusesDamagedFiles() throws IOException {
        assertThat(restore(whole, 0)).isEqualTo(savedHash);
        for (int i = 1; i <= 1000; i++) {
            byte[] damaged = damage();
            if (!Arrays.equals(damaged, whole)) {
                assertThat(restore(damaged, i))
                        .as("snapshot %d of seed %d", i, seed)
                        .asString()
                        .containsAnyOf("expected sha256 [", "missing hash", "snapshot " + work);
            }
        }
    }

    /** The hash does not help if the file was damaged before it was computed. */
    @Test
    void refusesDamagedPagesWithAMatchingHash() throws IOException, NoSuchAlgorithmException {
        for (int i = 1; i <= 200; i++) {
            byte[] damaged = whole.clone();
            int page = random.nextInt((whole.length - HASH_LENGTH) / PAGE) * PAGE;
            damaged[page + random.nextInt(16)] ^= (byte) (1 << random.nextInt(8)); // the header
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(damaged, 0, damaged.length - HASH_LENGTH);
            System.arraycopy(digest.digest(), 0, damaged, damaged.length - HASH_LENGTH, HASH_LENGTH);
            Object result = restore(damaged, i);
            if (result instanceof String reason) {
                assertThat(reason).as("snapshot %d of seed %d", i, seed).startsWith("snapshot " + work);
            } else {
                assertThat(result).as("snapshot %d of seed %d", i, seed).isEqualTo(savedHash);
            }
        }
    }
}
