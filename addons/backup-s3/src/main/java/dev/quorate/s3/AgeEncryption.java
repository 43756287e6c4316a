/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.exceptionfactory.jagged.PayloadException;
import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.UnsupportedRecipientStanzaException;
import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519KeyFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.snapshot.ObjectStore.WrongKeyException;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** The format of age with X25519 keys: encrypts for the first key of an identity file, and decrypts with all. */
final class AgeEncryption implements ObjectStore.Encryption {
    private static final String SECRET = "AGE-SECRET-KEY-1";
    private static final String CORRUPT = "the encrypted object is truncated or altered";

    private final Path file;
    private final List<String> identities;
    private final String recipient;

    private AgeEncryption(Path file, List<String> identities, String recipient) {
        this.file = file;
        this.identities = identities;
        this.recipient = recipient;
    }

    static AgeEncryption read(Path file) {
        if (file.toString().contains(SECRET)) {
            throw new IllegalArgumentException("the name of the key file is a key; save it in a file, and name that");
        }
        List<String> lines = TextFile.read("key file", file, ReadLimit.BACKUP_KEYS)
                .lines()
                .map(String::strip)
                .toList();
        List<String> identities = new ArrayList<>();
        List<String> recipients = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            try {
                X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(line);
                var key = new SecretKeySpec(line.getBytes(UTF_8), "X25519");
                recipients.add(new X25519KeyFactory().translateKey(key).toString());
                identities.add(line);
            } catch (GeneralSecurityException | RuntimeException e) { // its message may quote the line
                throw new IllegalArgumentException("line " + (i + 1) + " of the key file " + file + " " + fault(line));
            }
        }
        if (identities.isEmpty()) {
            throw new IllegalArgumentException("the key file " + file + " contains no key; create one with age-keygen");
        }
        return new AgeEncryption(file, List.copyOf(identities), recipients.get(0));
    }

    private static String fault(String line) {
        if (line.startsWith(SECRET)) {
            return "is an incomplete or mistyped key, or has more text after the key; copy the key again";
        } else if (line.matches("(?i)(public key: *)?age1.*")) {
            return "is a public key; a restore needs the secret key, the line " + SECRET + "... of age-keygen";
        } else if (line.startsWith("age-encryption.org/") || line.contains("BEGIN AGE ENCRYPTED FILE")) {
            return "begins an encrypted file; remove its passphrase with age --decrypt";
        } else if (line.matches("(ssh|ecdsa)-.*|-----BEGIN .*KEY-----")) {
            return "is an SSH or PEM key, which is not supported; create a key with age-keygen";
        } else if (line.matches("AGE-(PLUGIN|SECRET-KEY-PQ)-.*")) {
            return "is a plugin or post-quantum key, which is not supported; create a key with age-keygen, without -pq";
        }
        return "is neither a comment nor a key that begins with " + SECRET + "; use a file that age-keygen has written";
    }

    @Override
    public OutputStream encrypt(OutputStream out) throws IOException {
        WritableByteChannel channel;
        try {
            channel = new StandardEncryptingChannelFactory()
                    .newEncryptingChannel(
                            Channels.newChannel(out),
                            List.of(X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(recipient)));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot encrypt: " + FailureText.of(e), e);
        }
        return new OutputStream() {
            private boolean closed;

            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] source, int offset, int length) throws IOException {
                channel.write(ByteBuffer.wrap(source, offset, length).slice()); // takes all bytes
            }

            @Override
            public void close() throws IOException {
                if (!closed) {
                    closed = true;
                    channel.close();
                }
            }
        };
    }

    @Override
    public InputStream decrypt(InputStream in) throws IOException {
        Source source = new Source(in);
        try {
            List<RecipientStanzaReader> readers = new ArrayList<>();
            for (String identity : identities) {
                readers.add(X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(identity));
            }
            return new Plaintext(new StandardDecryptingChannelFactory().newDecryptingChannel(source, readers), source);
        } catch (GeneralSecurityException | PayloadException | RuntimeException e) {
            source.rethrow();
            // With several keys, Jagged reports each failure as a suppressed one.
            boolean otherKey = e instanceof UnsupportedRecipientStanzaException
                    && (identities.size() == 1
                            || List.of(e.getSuppressed()).stream()
                                    .allMatch(UnsupportedRecipientStanzaException.class::isInstance));
            throw otherKey
                    ? new WrongKeyException(
                            "no key in " + file + " decrypts the object; add the key that it was encrypted with")
                    : new IOException(CORRUPT + ", or it is not in the format of age");
        }
    }

    /** Keeps the first failure of a stream, so that it is never taken for corruption. */
    private static final class Source implements ReadableByteChannel {
        private final InputStream in;
        private @Nullable Exception failure;

        Source(InputStream in) {
            this.in = in;
        }

        /** Fills the buffer, because Jagged expects the whole header from a single read. */
        @Override
        public int read(ByteBuffer target) throws IOException {
            try {
                int count = in.readNBytes(target.array(), target.arrayOffset() + target.position(), target.remaining());
                target.position(target.position() + count);
                return count == 0 && target.hasRemaining() ? -1 : count;
            } catch (IOException | RuntimeException e) {
                failure = e;
                throw e;
            }
        }

        void rethrow() throws IOException {
            if (failure instanceof IOException checked) {
                throw checked;
            } else if (failure instanceof RuntimeException unchecked) {
                throw unchecked;
            }
        }

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }

    /** Counts the bytes itself: Jagged's channel returns -1 from the read that delivers the last ones. */
    private static final class Plaintext extends InputStream {
        private final ReadableByteChannel channel;
        private final Source source;
        private @Nullable String failure; // after one, the channel could report a regular end

        Plaintext(ReadableByteChannel channel, Source source) {
            this.channel = channel;
            this.source = source;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            ByteBuffer buffer = ByteBuffer.wrap(target, offset, length);
            source.rethrow();
            if (failure == null) {
                try {
                    channel.read(buffer);
                    return length > 0 && buffer.position() == offset ? -1 : buffer.position() - offset;
                } catch (IOException e) {
                    source.rethrow();
                    failure = e instanceof PayloadException ? CORRUPT : FailureText.of(e);
                }
            }
            throw new IOException(failure);
        }

        @Override
        public void close() throws IOException {
            source.close();
        }
    }
}
