/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.waiting.Conditions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Application that opens a {@code file:} URL, uses each kind of call once, and then writes until it is killed. */
final class AutopilotProgram {
    static final String READY = "ready to serve client requests";
    static final String CONFIRMED = "confirmed ";
    static final String PREFIX = "written/";

    private AutopilotProgram() {}

    /** Returns the {@code file:} URL with the flags of a command. The first flag has to be the data directory. */
    static String urlOf(List<String> command) {
        List<String> flags = command.stream()
                .skip(1)
                .map(flag -> flag.substring("--".length()))
                .toList();
        return flags.get(0).replace("data-dir=", "file:")
                + flags.stream().skip(1).collect(Collectors.joining("&", "?", ""));
    }

    /** Replaces the server in a command by this program. */
    static void replaceServer(ProcessBuilder server) {
        String url = urlOf(server.command());
        server.command(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                AutopilotProgram.class.getName(),
                url);
    }

    public static void main(String[] arguments) {
        try (Quorate store = Quorate.open(arguments[0])) {
            String name = "process-" + ProcessHandle.current().pid();
            Conditions.await("a lock, a transaction, a lease, a watch and a read", () -> useEverything(store, name));
            System.out.println(READY);
            write(store, name, () -> true, key -> System.out.println(CONFIRMED + key));
        }
    }

    private static boolean useEverything(Quorate store, String name) throws InterruptedException {
        try (View view = store.view(name);
                Hold hold = store.lock("lock of " + name)) {
            view.await(store.put(name, "alive", Duration.ofMinutes(10)));
            return view.snapshot().get(name).isPresent()
                    && store.txn()
                            .when(hold.guard())
                            .then(Txn.put(name, "guarded"))
                            .commit()
                            .succeeded()
                    && store.get(name).orElseThrow().text().equals("guarded");
        } catch (QuorateException election) {
            return false;
        }
    }

    /** Writes new keys, and reports those that were confirmed. */
    static void write(Quorate store, String writer, BooleanSupplier goesOn, Consumer<String> confirmed) {
        for (int i = 0; goesOn.getAsBoolean(); i++) {
            String key = PREFIX + writer + "/" + i;
            try {
                store.put(key, "value");
                confirmed.accept(key);
            } catch (QuorateException unconfirmed) {
                System.out.println(writer + " has no confirmation: " + unconfirmed.getMessage());
            }
            Conditions.pause(Duration.ofMillis(50));
        }
    }
}
