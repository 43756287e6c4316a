/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.testing;

import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.WriteBatch;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;

/**
 * Ages a store of the engine {@code h2} until its chunk IDs are about to wrap, which takes 777 days at one commit per
 * second. Uses only reflection, because H2's classes have other names in the engine's jar.
 */
public final class H2Age {
    private static final int LAST_ID = (1 << 26) - 1;

    private H2Age() {}

    /** Ages the closed store in the engine's directory, so that the given number of commits precede the wrap. */
    public static void nearWrap(Path directory, int commitsLeft) {
        StorageEngineProvider h2 = ServiceLoader.load(StorageEngineProvider.class).stream()
                .map(ServiceLoader.Provider::get)
                .filter(provider -> provider.name().equals("h2"))
                .findFirst()
                .orElseThrow();
        h2.openReadOnly(directory, List.of()).close(); // fails instead of creating a store in a wrong directory
        try (StorageEngine engine = h2.open(directory, List.of())) {
            nearWrap(engine, commitsLeft);
        }
    }

    /** Ages an open store that no other thread writes to. If live chunks hold the last IDs, more commits remain. */
    public static void nearWrap(StorageEngine engine, int commitsLeft) {
        synchronized (engine) { // excludes the engine's own commits
            commit(engine);
            Object file = file(engine);
            Map<Integer, Object> chunks = get(file, "chunks");
            int previous = LAST_ID - commitsLeft - 1;
            while (chunks.containsKey(previous) || chunks.containsKey(previous + 1)) {
                previous--;
            }
            chunks.put(previous, get(file, "lastChunk")); // the next commit looks its predecessor up
            H2Age.<Map<String, Object>>get(file, "storeHeader").put("clean", 1); // makes that commit write the header
            try {
                field(file, "lastChunkId").setInt(file, previous + LAST_ID + 1);
            } catch (IllegalAccessException e) {
                throw new LinkageError("cannot set the counter", e);
            }
            commit(engine);
            chunks.remove(previous);
        }
    }

    /** Returns the chunk ID of the last commit of an open store. */
    public static int lastChunkId(StorageEngine engine) {
        return H2Age.<Integer>get(get(file(engine), "lastChunk"), "id");
    }

    private static void commit(StorageEngine engine) {
        engine.flush();
        engine.write(new WriteBatch(), engine.durableMark());
        engine.flush();
    }

    private static Object file(StorageEngine engine) {
        return get(get(engine, "store"), "fileStore");
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // the caller knows the type of the field
    private static <T> T get(Object owner, String name) {
        try {
            return (T) field(owner, name).get(owner);
        } catch (IllegalAccessException e) {
            throw new LinkageError("cannot read " + name, e);
        }
    }

    private static Field field(Object owner, String name) {
        for (Class<?> type = owner.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equals(name)) {
                    field.setAccessible(true);
                    return field;
                }
            }
        }
        throw new LinkageError(owner.getClass() + " has no field " + name);
    }
}
