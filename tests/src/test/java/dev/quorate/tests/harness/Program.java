/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Result of a program that has exited.
 *
 * @param exitCode its exit code
 * @param out its standard output
 * @param err its standard error
 */
public record Program(int exitCode, String out, String err) {
    private static final int SECONDS_MAX = 60;

    /**
     * Runs a command in a temporary working directory.
     *
     * @param command program and arguments
     * @return its result
     * @throws IOException if the command cannot be started or runs for more than a minute
     * @throws InterruptedException if the caller is interrupted
     */
    public static Program run(List<String> command) throws IOException, InterruptedException {
        return run(command, Map.of());
    }

    /** Runs real etcdctl. Skips the test without it. */
    public static Program etcdctl(String endpoints, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(TestPrograms.etcdctl().toString(), "--endpoints=" + endpoints));
        command.addAll(List.of(arguments));
        return run(command);
    }

    /** Runs a command with additional environment variables in a temporary working directory. */
    public static Program run(List<String> command, Map<String, String> variables)
            throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory("program");
        try {
            return run(command, variables, folder);
        } finally {
            FileTrees.delete(folder);
        }
    }

    private static Program run(List<String> command, Map<String, String> variables, Path folder)
            throws IOException, InterruptedException {
        Path out = folder.resolve("stdout");
        Path err = folder.resolve("stderr");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment().putAll(variables);
        Process process = builder.start();
        try {
            if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new IOException(command + " still runs after " + SECONDS_MAX + " s: " + Files.readString(out)
                        + Files.readString(err));
            }
        } finally {
            process.destroyForcibly().onExit().join();
        }
        return new Program(process.exitValue(), Files.readString(out), Files.readString(err));
    }
}
