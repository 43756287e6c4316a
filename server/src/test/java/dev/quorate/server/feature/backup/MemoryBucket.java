/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** A bucket in memory, with short pages. Thread-safe. */
class MemoryBucket implements ObjectStore {
    final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    volatile boolean missing;
    private final int pageItems;

    MemoryBucket(int pageItems) {
        this.pageItems = pageItems;
    }

    /** Puts the number of a key before the plain bytes. The first key encrypts. */
    record Keys(List<Integer> numbers) implements Encryption {
        @Override
        public OutputStream encrypt(OutputStream out) throws IOException {
            out.write(numbers.get(0));
            return out;
        }

        @Override
        public InputStream decrypt(InputStream in) throws IOException {
            int number = in.read();
            if (!numbers.contains(number)) {
                throw number < 1 || number > 15
                        ? new IOException("it is corrupt")
                        : new WrongKeyException("no key fits");
            }
            return in;
        }
    }

    static byte[] bytesOf(Content content) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        content.writeTo(out);
        return out.toByteArray();
    }

    private NavigableMap<String, byte[]> reach() throws IOException {
        if (missing) {
            throw new IOException("the bucket does not exist");
        }
        return objects;
    }

    @Override
    public Page list(String prefix, String after, String token) throws IOException {
        List<Item> items = new ArrayList<>();
        String last = token.isEmpty() ? after : token;
        for (var object : reach().tailMap(last, false).entrySet()) {
            int slash = object.getKey().indexOf('/', prefix.length());
            String name = slash < 0 ? object.getKey() : object.getKey().substring(0, slash + 1);
            if (name.startsWith(prefix) && !name.equals(last)) {
                if (items.size() == pageItems) {
                    return new Page(items, last);
                }
                items.add(new Item(name, slash < 0 ? object.getValue().length : 0, 0));
                last = name;
            }
        }
        return new Page(items, "");
    }

    @Override
    public InputStream get(String name) throws IOException {
        byte[] bytes = reach().get(name);
        if (bytes == null) {
            throw new NoSuchFileException(locate(name));
        }
        return new ByteArrayInputStream(bytes);
    }

    @Override
    public void put(String name, Content content) throws IOException {
        reach().put(name, bytesOf(content));
    }

    @Override
    public void delete(String name) throws IOException {
        reach().remove(name);
    }

    @Override
    public String locate(String name) {
        return "s3://bucket/" + name;
    }

    @Override
    public void close() {}
}
