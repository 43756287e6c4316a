/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.TableFiles;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.schema.Buckets;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Table files of a simulated engine: one file of keys, which the store adopts as one batch. */
record SimulatedTables(StorageEngine engine) implements TableFiles {
    @Override
    public boolean canShare(Path base) {
        return true;
    }

    @Override
    public int write(Bucket bucket, Cursor rows, Path base) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(content)) {
            while (rows.next()) {
                for (Bytes field : List.of(rows.key(), rows.value())) {
                    out.writeInt(field.length());
                    out.write(field.toArray());
                }
            }
            Files.write(Path.of(base + ".table"), content.toByteArray());
        } catch (IOException e) {
            throw new StorageException("cannot write a table", e);
        }
        return content.size() == 0 ? 0 : 1;
    }

    @Override
    public void verify(Path base, int count) {
        read(base);
    }

    @Override
    public Cursor scan(Path base, int count) {
        MapStorageEngine rows = new MapStorageEngine(Buckets.ALL);
        rows.write(read(base), 1);
        return rows.scan(Buckets.KEY, Bytes.EMPTY, null, false);
    }

    @Override
    public void adopt(Bucket bucket, Path base, int count) {
        long mark;
        try (StorageSnapshot view = engine.snapshot();
                Cursor present = view.scan(bucket, Bytes.EMPTY, null, false)) {
            if (present.next()) {
                throw new AssertionError("a bucket with rows adopts tables");
            }
            mark = view.mark();
        }
        engine.write(read(base), mark);
    }

    private static WriteBatch read(Path base) {
        try {
            ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(Path.of(base + ".table")));
            WriteBatch batch = new WriteBatch();
            while (content.hasRemaining()) {
                batch.put(Buckets.KEY, field(content), field(content));
            }
            return batch;
        } catch (IOException e) {
            throw new StorageException("cannot read a table", e);
        }
    }

    private static Bytes field(ByteBuffer content) {
        byte[] field = new byte[content.getInt()];
        content.get(field);
        return Bytes.wrap(field);
    }
}
