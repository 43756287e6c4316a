/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** An index file in an array. */
final class MemoryIndexFile implements IndexFile {
    byte[] content = {};
    boolean full;
    private long lastId;

    @Override
    public long newId() {
        return --lastId;
    }

    @Override
    public long length() {
        return content.length;
    }

    @Override
    public InputStream open() {
        return new ByteArrayInputStream(content);
    }

    @Override
    public void replace(long expectedBytes, Content next) throws IOException {
        if (full) {
            throw new IOException("No space left on device");
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        next.writeTo(out);
        content = out.toByteArray();
    }

    @Override
    public void delete() {
        content = new byte[0];
    }
}
