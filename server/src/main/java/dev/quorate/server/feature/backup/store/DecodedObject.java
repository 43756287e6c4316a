/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.store;

import dev.quorate.api.snapshot.ObjectStore.WrongKeyException;
import dev.quorate.api.text.FailureText;
import dev.quorate.server.feature.backup.store.BackupStore.DamagedException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** The decrypted and decompressed bytes of an object. It tells a failure of the download from damage to the object. */
final class DecodedObject extends InputStream {
    private final InputStream decoded;
    private @Nullable IOException downloadFailure;

    interface Decoder {
        InputStream open(InputStream download) throws IOException;
    }

    DecodedObject(InputStream download, Decoder decoder) throws IOException {
        try {
            decoded = decoder.open(new Watched(download));
        } catch (IOException | RuntimeException e) {
            download.close();
            throw classified(e);
        }
    }

    private IOException classified(Exception failure) {
        if (downloadFailure != null) {
            return downloadFailure;
        }
        return failure instanceof WrongKeyException key ? key : new DamagedException(FailureText.of(failure));
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        try {
            return decoded.read(target, offset, length);
        } catch (IOException e) {
            throw classified(e);
        }
    }

    @Override
    public void close() throws IOException {
        decoded.close();
    }

    /** Notes the failure of the download, which a decoder may wrap or reword. */
    private final class Watched extends FilterInputStream {
        Watched(InputStream download) {
            super(download);
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            try {
                return in.read(target, offset, length);
            } catch (IOException e) {
                downloadFailure = e;
                throw e;
            }
        }
    }
}
