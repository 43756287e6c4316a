/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.tests.harness.Masks;
import dev.quorate.tests.harness.Program;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs command lines one after the other against one server, in this JVM or as processes. */
final class CommandLineRun {
    private static final Pattern GRANTED = Pattern.compile("lease ([0-9a-f]{16}) granted");
    private static final int SECONDS_MAX = 60;

    private final String endpoint;
    private final Path programs;
    private final boolean inProcess;
    private final Path folder;
    private final Masks masks;
    private String lease = "";

    /**
     * @param endpoint address of the server
     * @param programs folder of the programs
     * @param inProcess whether lines run in this JVM where they can
     * @param folder empty folder for files that the commands write
     */
    CommandLineRun(String endpoint, Path programs, boolean inProcess, Path folder) {
        this.endpoint = endpoint;
        this.programs = programs;
        this.inProcess = inProcess;
        this.folder = folder;
        this.masks = new Masks(endpoint);
    }

    /** Returns standard output, the line of the error and the exit code, with server-specific values masked. */
    String run(CommandLine line) throws IOException, InterruptedException {
        Program result = result(line);
        Matcher granted = GRANTED.matcher(result.out());
        if (granted.find()) {
            lease = granted.group(1);
        }
        String error = result.err()
                .lines()
                .filter(each -> each.startsWith("Error: "))
                .findFirst()
                .orElse("");
        String text = line.codeOnly()
                ? "code " + result.exitCode()
                : result.out() + "\n" + error + "\ncode " + result.exitCode();
        if (line.text().contains("endpoint hash")) { // the ids of leases are part of the hash
            text = text.replaceAll("\\b[0-9]{7,10}\\b", "HASH");
        }
        if (line.text().contains("snapshot status")) { // the number of free pages depends on the time of the commits
            text = text.replaceAll("\\b([0-9]+ kB|[2-9][0-9]{4})\\b", "SIZE");
        }
        return masks.apply(line.text(), text.replace(folder.toString(), "DIR"));
    }

    /** Returns the exit code and the whole output. */
    Program result(CommandLine line) throws IOException, InterruptedException {
        List<String> arguments = line.arguments().stream().map(this::replace).toList();
        Map<String, String> environment = new HashMap<>(line.environment());
        environment.replaceAll((name, value) -> replace(value));
        if (!String.join(" ", arguments).contains("--endpoints")) {
            environment.put("ETCDCTL_ENDPOINTS", endpoint);
        }
        return inProcess && !line.process()
                ? runHere(line, arguments, environment)
                : runProcess(line, arguments, environment);
    }

    private String replace(String word) {
        return word.replace("$ENDPOINT", endpoint).replace("$LEASE", lease).replace("$DIR", folder.toString());
    }

    private static Program runHere(CommandLine line, List<String> arguments, Map<String, String> environment) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Console console = new Console(
                new ByteArrayInputStream(line.input().getBytes(StandardCharsets.ISO_8859_1)),
                new Output(out),
                new Output(err),
                environment,
                new SystemTimer(),
                new PipedUser(),
                new Resources());
        int code = Programs.named(line.program()).run(arguments, console);
        return new Program(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    private Program runProcess(CommandLine line, List<String> arguments, Map<String, String> environment)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(programs.resolve(line.program()).toString());
        arguments.forEach(each -> command.add(ByteText.decode(each)));
        Path out = folder.resolve("stdout");
        Path err = folder.resolve("stderr");
        Path in = Files.write(folder.resolve("stdin"), line.input().getBytes(StandardCharsets.ISO_8859_1));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectInput(in.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment().putAll(environment);
        Process process = builder.start();
        if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
            process.destroyForcibly().waitFor();
            return new Program(-1, "still running after " + SECONDS_MAX + " s", "");
        }
        return new Program(process.exitValue(), read(out), read(err));
    }

    private static String read(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /** Types passwords into standard input, which is not a terminal. */
    private static final class PipedUser implements Console.User {
        @Override
        public String askPassword(Console console, String prompt) {
            console.out().print(prompt);
            String password = console.readPassword();
            console.out().print("\n");
            return password;
        }

        @Override
        public boolean isAtTerminal() {
            return false;
        }

        @Override
        public void onEnd(Runnable action) {}
    }
}
