/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * Programs that commands start. They get the environment of the user, and share standard error with this process.
 *
 * <p>The texts of errors are those of Go's {@code os/exec}.
 */
@API(status = API.Status.INTERNAL)
public final class ChildProcess {
    /** Variable in which the launcher for Windows passes the arguments. No child gets it, as it may hold a password. */
    public static final String OWN_ARGUMENTS = "QUORATE_ARGUMENTS";

    private static final String SHELL = "/bin/sh";
    private static final boolean WINDOWS = File.separatorChar == '\\';

    /** Finds the text of {@code strerror} in "error: 2 (Text)". */
    private static final Pattern SYSTEM_ERROR = Pattern.compile("error: \\d+ \\(([^)]+)");

    private ChildProcess() {}

    /**
     * Starts a program without input. It shares standard output with this process.
     *
     * @param command program and arguments
     * @param variables additional environment variables
     * @throws IOException if the program cannot be started
     */
    public static Process start(List<Bytes> command, Map<String, Bytes> variables) throws IOException {
        List<String> words = command.stream().map(ByteText::raw).toList();
        String program = isText(words.get(0)) ? find(ByteText.decode(words.get(0))) : SHELL;
        ProcessBuilder builder = new ProcessBuilder(
                        words.stream().map(ByteText::decode).toList())
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        Map<String, String> wanted = UserEnvironment.of(builder.environment());
        variables.forEach((name, value) -> wanted.put(name, ByteText.raw(value)));
        if (String.join("", words).contains("\0")
                || String.join("", wanted.values()).contains("\0")) {
            throw cannotStart(program, "invalid argument");
        }
        Map<String, String> changedByJvm = setEnvironment(builder, wanted);
        try {
            return WINDOWS || (changedByJvm.isEmpty() && words.stream().allMatch(ChildProcess::isText))
                    ? builder.redirectInput(new File(WINDOWS ? "NUL" : "/dev/null"))
                            .start()
                    : startWithShell(builder, words, wanted, changedByJvm);
        } catch (IOException e) {
            Matcher reason = SYSTEM_ERROR.matcher(FailureText.of(e));
            throw reason.find() ? cannotStart(program, reason.group(1).toLowerCase(Locale.ROOT)) : e;
        }
    }

    /**
     * Prepares a program.
     *
     * @param command program and arguments
     * @return the program, with pipes for standard input and output
     * @throws ExitException if the program does not exist or is not executable
     */
    public static ProcessBuilder prepare(List<String> command) {
        try {
            find(command.get(0));
        } catch (IOException e) {
            throw new ExitException(ExitException.FAILED, FailureText.of(e));
        }
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        setEnvironment(builder, UserEnvironment.of(builder.environment()));
        return builder;
    }

    /** Returns the file of a program. */
    private static String find(String name) throws IOException {
        if (WINDOWS) {
            return name; // the system adds .exe
        }
        if (name.contains("/")) {
            File file = new File(name);
            if (!isProgram(file)) {
                throw cannotStart(name, isMissing(file) ? "no such file or directory" : "permission denied");
            }
            return name;
        }
        for (String folder :
                System.getenv().getOrDefault("PATH", "/bin:/usr/bin").split(":", -1)) {
            File file = new File(folder.isEmpty() ? "." : folder, name);
            if (isProgram(file)) {
                return file.getPath();
            }
        }
        throw new IOException("exec: \"" + name + "\": executable file not found in $PATH");
    }

    private static boolean isProgram(File file) {
        return file.isFile() && file.canExecute();
    }

    /** Returns whether a file does not exist, as opposed to being in a directory that cannot be searched. */
    private static boolean isMissing(File file) {
        File parent = file.getAbsoluteFile().getParentFile();
        return !file.exists() && (parent == null || parent.canExecute() || isMissing(parent));
    }

    private static IOException cannotStart(String program, String reason) {
        return new IOException("fork/exec " + program + ": " + reason);
    }

    /**
     * Sets the environment. Leaves inherited variables alone if they are right, because those keep their bytes.
     *
     * @param wanted raw names and values
     * @return the variables whose bytes the JVM will change
     */
    private static Map<String, String> setEnvironment(ProcessBuilder builder, Map<String, String> wanted) {
        Map<String, String> environment = builder.environment();
        Map<String, String> inherited = new HashMap<>(environment);
        environment.keySet().removeIf(name -> !wanted.containsKey(ByteText.encode(name)));
        Map<String, String> changed = new HashMap<>();
        wanted.forEach((name, value) -> {
            if (!ByteText.decode(value).equals(inherited.get(ByteText.decode(name)))) {
                environment.put(ByteText.decode(name), ByteText.decode(value));
                if (!isText(name + "=" + value)) {
                    changed.put(name, value);
                }
            }
        });
        return changed;
    }

    /** Returns whether the JVM passes the bytes of a raw string to a program unchanged. */
    private static boolean isText(String raw) {
        String text = ByteText.decode(raw);
        boolean utf8 = "UTF-8".equals(System.getProperty("sun.jnu.encoding"))
                && "UTF-8".equals(System.getProperty("file.encoding"));
        return text.equals(raw) || (utf8 && ByteText.encode(text).equals(raw));
    }

    /**
     * Starts a program with bytes that the JVM cannot pass. A shell reads them from a pipe and replaces itself by the
     * program. Only the variables that a shell would drop become arguments of {@code env}, which all users can see.
     */
    private static Process startWithShell(
            ProcessBuilder builder, List<String> words, Map<String, String> wanted, Map<String, String> changed)
            throws IOException {
        StringBuilder script = new StringBuilder();
        StringBuilder dropped = new StringBuilder();
        wanted.forEach((name, value) -> {
            if (!name.matches("[A-Za-z_]\\w*")) {
                dropped.append(quoted(name + "=" + value));
            } else if (changed.containsKey(name)) {
                script.append("export").append(quoted(name + "=" + value)).append(';');
            }
        });
        script.append("exec");
        if (!dropped.isEmpty() && !words.get(0).contains("=")) { // env takes such a word for a variable
            script.append(" /usr/bin/env --").append(dropped);
        }
        words.forEach(word -> script.append(quoted(word)));
        Process shell = builder.command(SHELL).start();
        try (OutputStream input = shell.getOutputStream()) {
            ByteText.bytes(script + " < /dev/null\n").writeTo(input);
        }
        return shell;
    }

    private static String quoted(String word) {
        return " '" + word.replace("'", "'\\''") + "'";
    }

    /** Asks a program and its descendants to exit, and kills those that are left after a grace period. */
    public static void stop(Process program, long graceMillis) {
        List<ProcessHandle> all = withDescendants(program.toHandle()).toList();
        all.forEach(ProcessHandle::destroy);
        CompletableFuture.allOf(all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, graceMillis, TimeUnit.MILLISECONDS)
                .join();
        all.stream()
                .filter(ProcessHandle::isAlive)
                .flatMap(ChildProcess::withDescendants)
                .toList()
                .forEach(ProcessHandle::destroyForcibly);
        await(program);
    }

    private static Stream<ProcessHandle> withDescendants(ProcessHandle process) {
        return Stream.concat(Stream.of(process), process.descendants());
    }

    /**
     * Waits until a program has exited, also if the thread is interrupted.
     *
     * @return its exit code; after a signal, 128 plus its number, because the JVM reports both alike
     */
    public static int await(Process process) {
        boolean interrupted = false;
        while (process.isAlive()) {
            try {
                process.waitFor();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return process.exitValue();
    }
}
