/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Gives the JVM's optimizing compiler, C2, the lowest priority, so that it works while no request needs the CPU.
 *
 * <p>The JVM has one priority for both of its compilers. Linux has one for each thread, and lowering it needs no
 * privilege, but cannot be undone. The launcher asks for it only on Linux, and starts all compiler threads at once.
 */
final class CompilerPriority {
    /** The first clients wait for C2's code for TLS, and should not share the CPU with the start of a process. */
    private static final int DELAY_SECONDS = 2;

    private CompilerPriority() {}

    /** Called when the server is ready. Does not block. */
    static void lowerSoon() {
        // A saturated member with one CPU has no spare time, and would stay uncompiled.
        if (Boolean.getBoolean("quorate.compiler.nice") && Runtime.getRuntime().availableProcessors() > 1) {
            CompletableFuture.delayedExecutor(DELAY_SECONDS, TimeUnit.SECONDS, Runnable::run)
                    .execute(CompilerPriority::lower);
        }
    }

    private static void lower() {
        List<String> command = new ArrayList<>();
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path thread : threads) {
                if (isOptimizer(thread)) {
                    command.add(String.valueOf(thread.getFileName()));
                }
            }
            if (command.isEmpty()) {
                return; // the user has turned C2 off
            }
            command.addAll(0, List.of("/usr/bin/renice", "-n", "19", "-p"));
            new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            // Only the speed of the first requests depends on it.
        }
    }

    private static boolean isOptimizer(Path thread) {
        try {
            return Files.readString(thread.resolve("comm"), StandardCharsets.ISO_8859_1)
                    .startsWith("C2 Compiler");
        } catch (IOException e) {
            return false; // the thread has ended
        }
    }
}
