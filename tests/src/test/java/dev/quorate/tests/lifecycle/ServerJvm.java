/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.dist.LogProvider;
import dev.quorate.tests.harness.FileTrees;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One JVM that runs many command lines of {@code compat/etcd}, each of which must exit during startup. Not thread-safe.
 *
 * <p>The JVM is a child process, because the server reconfigures logging, halts on an uncaught exception, and creates
 * files in its working directory. The test can also kill a server that starts by mistake.
 */
final class ServerJvm implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL = Duration.ofMillis(2);

    private final Path workingDirectory;
    private final Path out;
    private final Path err;
    private final Path exitCode;
    private @Nullable Process process;

    /** Keeps its files in the folder. The first command line starts the JVM. */
    ServerJvm(Path folder) {
        workingDirectory = folder.resolve("work");
        out = folder.resolve("stdout");
        err = folder.resolve("stderr");
        exitCode = folder.resolve("exit-code");
    }

    /** Runs the server with flags and additional environment variables in an empty working directory. */
    Program run(List<String> flags, Map<String, String> variables) throws IOException {
        deleteEarlierFiles();
        Process jvm = process != null && process.isAlive() ? process : start();
        process = jvm;
        MainLoop.send(jvm.getOutputStream(), flags, variables);
        try {
            if (!Conditions.holdsWithin(TIMEOUT, POLL, () -> Files.exists(exitCode) || !jvm.isAlive())) {
                throw new IOException(flags + " has not exited: " + Files.readString(out) + Files.readString(err));
            }
        } finally {
            if (!Files.exists(exitCode)) {
                close();
            }
        }
        int code = Files.exists(exitCode) ? Integer.parseInt(Files.readString(exitCode)) : jvm.exitValue();
        return new Program(code, Files.readString(out), Files.readString(err));
    }

    private void deleteEarlierFiles() throws IOException {
        try (Stream<Path> entries = Files.list(Files.createDirectories(workingDirectory))) {
            for (Path entry : entries.toList()) {
                FileTrees.delete(entry);
            }
        }
        Files.deleteIfExists(exitCode);
        Files.writeString(out, "");
        Files.writeString(err, "");
    }

    /** Starts the JVM with the locale and the defaults of {@code compat/etcd}. */
    private Process start() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Dslf4j.provider=" + LogProvider.class.getName(),
                        "-Dslf4j.internal.verbosity=WARN",
                        "-Dquorate.program=etcd",
                        "-cp",
                        System.getProperty("java.class.path"),
                        MainLoop.class.getName(),
                        exitCode.toString())
                .directory(workingDirectory.toFile())
                .redirectOutput(Redirect.appendTo(out.toFile()))
                .redirectError(Redirect.appendTo(err.toFile()));
        builder.environment().put("LC_ALL", "C.UTF-8");
        return builder.start();
    }

    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }
}
