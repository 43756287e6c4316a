/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.io.ChildProcess;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.OutputException;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.SystemTimer;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/** The process {@code quoratectl}. */
@API(status = API.Status.INTERNAL)
public final class Main {
    /** Exit code of a process that writes to a closed pipe. */
    private static final int CLOSED_PIPE = 128 + 13;

    private static final int FAILED = 1;

    private Main() {}

    /**
     * Runs a command and ends the process with its exit code.
     *
     * @param arguments the command line
     */
    @SuppressWarnings("SystemExitOutsideMain") // the entry point sets the exit code
    public static void main(String[] arguments) {
        Console console = console();
        Thread.setDefaultUncaughtExceptionHandler((thread, cause) -> end(cause, console));
        int code = Programs.named(System.getProperty("quorate.program", "quoratectl"))
                .run(rawArguments(arguments), console);
        Runtime.getRuntime().halt(code); // without waiting for threads that read from connections
    }

    private static Console console() {
        return new Console(
                System.in,
                new Output(new FileOutputStream(FileDescriptor.out)),
                Output.forMessages(new FileOutputStream(FileDescriptor.err)),
                System.getenv(),
                new SystemTimer(),
                new ProcessUser(),
                new Resources());
    }

    /** Ends the process after a failure of the main thread or of another, such as one that prints a watch. */
    @SuppressWarnings("SystemExitOutsideMain") // the entry point sets the exit code
    private static void end(Throwable cause, Console console) {
        int code = FAILED;
        try {
            code = report(cause, console.err());
            console.err().flush();
        } finally {
            Runtime.getRuntime().halt(code);
        }
    }

    /** Prints a failure that no command has handled, and returns the exit code. */
    @SuppressWarnings("IfChainToSwitch") // a switch generates a class at its first use, which fails if the heap is full
    static int report(Throwable cause, Output err) {
        if (cause instanceof ExitException exit) {
            return exit.code();
        } else if (cause instanceof OutputException failure) {
            if (failure.isClosedPipe()) {
                return CLOSED_PIPE;
            }
            err.println("Error: write /dev/stdout: " + failure.getMessage());
        } else if (cause instanceof UncheckedIOException) {
            err.println("Error: " + FailureText.of(cause));
        } else if (cause instanceof OutOfMemoryError) {
            err.println("Error: out of memory, with a heap of "
                    + (Runtime.getRuntime().maxMemory() >> 20) + " MiB;"
                    + " set a larger one with QUORATE_JAVA_OPTS=-Xmx<size>");
        } else {
            cause.printStackTrace(System.err);
        }
        return FAILED;
    }

    /**
     * Returns the arguments without loss. The JVM has decoded them, which replaces bytes that are not valid text; on
     * Linux, the kernel has the original ones, and on Windows a variable.
     */
    private static List<String> rawArguments(String[] decoded) {
        String typed = System.getenv(ChildProcess.OWN_ARGUMENTS);
        if (typed != null && decoded.length == 0) {
            return WindowsArguments.split(typed).stream().map(ByteText::encode).toList();
        }
        boolean lossless = true;
        List<String> raw = new ArrayList<>();
        for (String each : decoded) {
            lossless &= each.indexOf('\ufffd') < 0;
            raw.add(ByteText.encode(each));
        }
        if (lossless) {
            return List.copyOf(raw);
        }
        try {
            String line = ByteText.raw(Bytes.wrap(Files.readAllBytes(Path.of("/proc/self/cmdline"))));
            List<String> words = List.of(line.split("\0", -1));
            int end = words.size() - 1; // each word ends with a zero byte
            return words.subList(end - decoded.length, end);
        } catch (IOException e) {
            return List.copyOf(raw); // not on Linux
        }
    }
}
