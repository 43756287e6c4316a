/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.store;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.member.transfer.VerifiedSnapshots;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.function.LongConsumer;

/** Copies a snapshot, and checks the SHA-256 with which it ends. */
final class HashedCopy {
    static final int HASH_BYTES = 32;
    private static final int COPY_BYTES = 1 << 20;

    private HashedCopy() {}

    static void run(InputStream in, Bytes checksum, OutputStream out, LongConsumer progress) throws IOException {
        MessageDigest digest = VerifiedSnapshots.sha256();
        byte[] buffer = new byte[COPY_BYTES + HASH_BYTES];
        long copied = 0;
        int held = in.readNBytes(buffer, 0, HASH_BYTES); // the last bytes so far, which may be the hash
        for (int read = in.readNBytes(buffer, held, COPY_BYTES);
                read > 0;
                read = in.readNBytes(buffer, held, COPY_BYTES)) {
            digest.update(buffer, 0, read);
            out.write(buffer, 0, read);
            System.arraycopy(buffer, read, buffer, 0, held);
            copied += read;
            progress.accept(copied);
        }
        Bytes hash = Bytes.wrap(buffer, 0, held);
        if (!hash.equals(Bytes.wrap(digest.digest()))) {
            throw new BackupStore.DamagedException("it is truncated or altered: its hash is wrong");
        } else if (!hash.equals(checksum)) {
            throw new BackupStore.DamagedException("it is not the file that its record describes");
        }
        hash.writeTo(out);
    }
}
