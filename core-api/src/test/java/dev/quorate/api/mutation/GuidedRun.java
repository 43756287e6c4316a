/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.mutation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Run of a parser under Jazzer, which is guided by coverage. Only {@code dev/test/fuzz} puts Jazzer on the class path.
 * It gives each run a folder with the file {@code options}.
 */
public final class GuidedRun {
    private static @Nullable Consumer<String> target;

    private GuidedRun() {}

    /** Adds the valid inputs to the corpus and starts Jazzer, which ends the process. */
    static void start(Path folder, Consumer<String> parser, String... valid) {
        target = parser;
        try {
            Path corpus = Files.createDirectories(folder.resolve("corpus"));
            for (int i = 0; i < valid.length; i++) {
                Files.write(corpus.resolve("valid-" + i), Mutations.bytes(valid[i]));
            }
            List<String> arguments = new ArrayList<>(Files.readAllLines(folder.resolve("options")));
            arguments.addAll(List.of("--target_class=" + GuidedRun.class.getName(), corpus.toString()));
            Class.forName("com.code_intelligence.jazzer.Jazzer")
                    .getMethod("main", String[].class)
                    .invoke(null, (Object) arguments.toArray(String[]::new));
        } catch (IOException | ReflectiveOperationException e) {
            throw new IllegalStateException("cannot start Jazzer", e);
        }
    }

    /** Called when Jazzer has made an input. */
    public static void fuzzerTestOneInput(byte[] input) {
        Objects.requireNonNull(target).accept(new String(input, StandardCharsets.ISO_8859_1));
    }
}
