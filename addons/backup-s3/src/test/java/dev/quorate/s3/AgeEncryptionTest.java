/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;
import dev.quorate.api.bucket.S3Server;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.snapshot.ObjectStore.Encryption;
import dev.quorate.api.snapshot.ObjectStore.TransientException;
import dev.quorate.api.waiting.Conditions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgeEncryptionTest {
    private static final int CHUNK = 64 << 10;
    private static final int TAG = 16;

    /** The header for one key, with the nonce. */
    private static final int HEADER = 184;

    private static final List<Integer> SIZES = List.of(
            0,
            1,
            CHUNK - HEADER - 1,
            CHUNK - HEADER,
            CHUNK - HEADER + 1,
            CHUNK - 1,
            CHUNK,
            CHUNK + 1,
            2 * CHUNK,
            3 * CHUNK + 7);

    @TempDir
    Path folder;

    private static String newKey() throws GeneralSecurityException {
        return new String(
                new X25519KeyPairGenerator().generateKeyPair().getPrivate().getEncoded(), UTF_8);
    }

    private Encryption keys(String text) throws IOException {
        return new S3Provider().readKeys(Files.writeString(folder.resolve("keys"), text));
    }

    static byte[] random(int size) {
        byte[] bytes = new byte[size];
        TestSeed.random().nextBytes(bytes);
        return bytes;
    }

    private static byte[] encrypt(Encryption keys, byte[] plain) throws IOException {
        ByteArrayOutputStream encrypted = new ByteArrayOutputStream();
        try (OutputStream out = keys.encrypt(encrypted)) {
            out.write(plain, 0, plain.length / 3);
            out.write(plain, plain.length / 3, plain.length - plain.length / 3);
        }
        return encrypted.toByteArray();
    }

    private static byte[] decrypt(Encryption keys, byte[] encrypted) throws IOException {
        try (InputStream in = keys.decrypt(new ByteArrayInputStream(encrypted))) {
            return in.readAllBytes();
        }
    }

    @Test
    void decryptsEachSizeAroundTheChunks() throws Exception {
        Encryption keys = keys(newKey());
        for (int size : SIZES) {
            assertThat(decrypt(keys, encrypt(keys, random(size))))
                    .as("%d bytes", size)
                    .isEqualTo(random(size));
        }
    }

    @Test
    void encryptsWithTheFirstKeyAndDecryptsWithAll() throws Exception {
        String old = newKey();
        Encryption before = keys(old);
        Encryption rotated = keys(newKey() + "\n" + old);
        assertThat(decrypt(rotated, encrypt(before, random(9)))).isEqualTo(random(9));
        for (Encryption others : List.of(before, keys(newKey() + "\n" + old))) {
            assertThatIOException()
                    .isThrownBy(() -> decrypt(others, encrypt(rotated, random(9))))
                    .withMessageContaining("no key in " + folder.resolve("keys") + " decrypts");
        }
    }

    @Test
    void detectsTruncatedExtendedAndAlteredObjects() throws Exception {
        Encryption keys = keys(newKey() + "\n" + newKey());
        byte[] whole = encrypt(keys, random(3 * CHUNK));
        assertThat(whole).hasSize(HEADER + 3 * (CHUNK + TAG));
        List<byte[]> broken = new ArrayList<>();
        for (int size : List.of(0, 30, HEADER - 20, HEADER - 1, CHUNK + TAG, whole.length - 1, whole.length + 1)) {
            broken.add(Arrays.copyOf(whole, size));
        }
        for (int chunk = 0; chunk < 3; chunk++) {
            int start = HEADER + chunk * (CHUNK + TAG);
            broken.add(Arrays.copyOf(whole, start));
            broken.add(Arrays.copyOf(whole, start + 1));
            byte[] altered = whole.clone();
            altered[start - 1] ^= 1;
            broken.add(altered);
        }
        for (byte[] object : broken) {
            assertThatIOException()
                    .as("%d bytes", object.length)
                    .isThrownBy(() -> decrypt(keys, object))
                    .withMessageContaining("truncated or altered");
        }
    }

    @Test
    void passesOnTheFailureOfTheUnderlyingStream() throws Exception {
        Encryption keys = keys(newKey());
        byte[] whole = encrypt(keys, random(3 * CHUNK));
        IOException failure = new TransientException("reset");
        for (int size : List.of(0, 30, HEADER, CHUNK + TAG, HEADER + 2 * (CHUNK + TAG), whole.length - 1)) {
            InputStream in = new SequenceInputStream(new ByteArrayInputStream(whole, 0, size), new InputStream() {
                @Override
                public int read() throws IOException {
                    throw failure;
                }

                @Override
                public int read(byte[] target, int offset, int length) throws IOException {
                    throw failure;
                }
            });
            assertThatThrownBy(() -> keys.decrypt(in).readAllBytes())
                    .as("read %d", size)
                    .isSameAs(failure);
            OutputStream out = new OutputStream() {
                private int written;

                @Override
                public void write(int value) throws IOException {
                    if (written++ >= size) {
                        throw failure;
                    }
                }
            };
            assertThatThrownBy(() -> {
                        OutputStream plain = keys.encrypt(out);
                        plain.write(new byte[3 * CHUNK]);
                        plain.close();
                    })
                    .as("write %d", size)
                    .isSameAs(failure);
        }
    }

    @Test
    void decryptsAnObjectWhoseHeaderArrivesInPieces() throws Exception {
        Encryption keys = keys(newKey());
        byte[] whole = encrypt(keys, random(CHUNK));
        InputStream in = new SequenceInputStream(
                new ByteArrayInputStream(whole, 0, 30), new ByteArrayInputStream(whole, 30, whole.length));
        assertThat(keys.decrypt(in).readAllBytes()).isEqualTo(random(CHUNK));
    }

    @Test
    void readsTheKeyFileAsEditorsSaveIt() throws Exception {
        String key = newKey();
        byte[] encrypted = encrypt(keys(key), random(9));
        Path file = Files.writeString(folder.resolve("keys"), "\uFEFF# 上 created\r\n\r\n \t" + key + " \r\n  # end");
        assertThat(decrypt(AgeEncryption.read(file), encrypted)).isEqualTo(random(9));
        Files.writeString(file, "\uFEFF" + key, UTF_16LE);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> AgeEncryption.read(file))
                .withMessageContainingAll(file.toString(), "as UTF-8");
    }

    @ParameterizedTest
    @CsvSource({
        "age1qqqhidden, is a public key",
        "AGE-SECRET-KEY-1hidden, mistyped key",
        "AGE-SECRET-KEY-PQ-1hidden, post-quantum",
        "ssh-ed25519 hidden, SSH",
        "-----BEGIN OPENSSH PRIVATE KEY-----, SSH",
        "age-encryption.org/v1, passphrase",
        "hidden, neither a comment nor a key",
    })
    void namesTheLineAndItsFaultWithoutQuotingIt(String line, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> keys("# comment\n" + newKey() + "\n" + line))
                .withMessageContainingAll("line 3 ", cause)
                .withMessageNotContaining("hidden")
                .withNoCause();
    }

    @Test
    void rejectsAFileWithoutKeysAndAKeyInPlaceOfTheFile() throws Exception {
        assertThatIllegalArgumentException().isThrownBy(() -> keys("")).withMessageContaining("contains no key");
        String key = newKey();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> AgeEncryption.read(Path.of(key)))
                .withMessageNotContaining(key);
    }

    @Test
    @Tag("slow")
    void exchangesFilesWithAge() throws Exception {
        run("age-keygen", "-o", "keys");
        Encryption keys = AgeEncryption.read(folder.resolve("keys"));
        List<Integer> sizes = new ArrayList<>(SIZES);
        sizes.add(257 * CHUNK); // the counter of the chunks has a second byte
        for (int size : sizes) {
            byte[] plain = random(size);
            Files.write(folder.resolve("ours"), encrypt(keys, plain));
            assertThat(Arrays.mismatch(run("age", "-d", "-i", "keys", "ours"), plain))
                    .isNegative();
            Files.write(folder.resolve("plain"), plain);
            assertThat(Arrays.mismatch(decrypt(keys, run("age", "-e", "-i", "keys", "plain")), plain))
                    .isNegative();
        }
    }

    private byte[] run(String tool, String... arguments) throws Exception {
        ProcessBuilder command = new ProcessBuilder(S3Server.toolOrSkip(tool).toString()).directory(folder.toFile());
        command.command().addAll(List.of(arguments));
        Process process = Conditions.killedAfterLimit(command.start());
        byte[] output = process.getInputStream().readAllBytes();
        assertThat(process.waitFor())
                .as(new String(process.getErrorStream().readAllBytes(), UTF_8))
                .isZero();
        return output;
    }
}
