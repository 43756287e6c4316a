/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.View;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Reads typed flags from a view. Each read parses the current snapshot.
 */
public final class TypedFlags {
    /** A missing or malformed value gives the default, so that running and restarted instances agree. */
    record Flag<T>(String key, Function<String, T> parser, T byDefault) {}

    private final View view;
    private final Map<String, Entry> reported = new ConcurrentHashMap<>();

    TypedFlags(View view) {
        this.view = view;
    }

    <T> T get(Flag<T> flag) {
        Entry stored = view.snapshot().get(flag.key()).orElse(null);
        try {
            return stored == null ? flag.byDefault() : flag.parser().apply(stored.text());
        } catch (RuntimeException malformed) {
            if (!stored.equals(reported.put(flag.key(), stored))) { // once for each write
                System.out.println("ignoring the malformed flag " + flag.key());
            }
            return flag.byDefault();
        }
    }

    public static void main(String[] args) throws InterruptedException {
        Flag<Integer> poolSize = new Flag<>("flags/pool-size", Integer::valueOf, 10);
        try (Quorate store = Quorate.open("mem:")) {
            store.put(poolSize.key(), "20");
            View view = store.view("flags/");
            TypedFlags flags = new TypedFlags(view);
            System.out.println("at startup: " + flags.get(poolSize));

            view.await(store.put(poolSize.key(), "3o"));
            System.out.println("after a typo: " + flags.get(poolSize) + ", and again " + flags.get(poolSize));

            view.await(store.put(poolSize.key(), "30"));
            System.out.println("after the correction: " + flags.get(poolSize));
        }
    }
}
