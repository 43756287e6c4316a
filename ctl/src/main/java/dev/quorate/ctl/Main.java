/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.ctl.io.ByteText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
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
        Thread.setDefaultUncaughtExceptionHandler(Main::end);
        Console console = console();
        int code;
        try {
            code = Programs.named(System.getProperty("quorate.program", "quoratectl"))
                    .run(rawArguments(arguments), console);
        } catch (UncheckedIOException e) {
            code = CLOSED_PIPE;
        }
        Runtime.getRuntime().halt(code); // without waiting for threads that read from connections
    }

    private static Console console() {
        return new Console(
                System.in,
                new Output(new FileOutputStream(FileDescriptor.out)),
                new Output(new FileOutputStream(FileDescriptor.err)),
                System.getenv(),
                new SystemTimer(),
                new ProcessUser(),
                new Resources());
    }

    /** Ends the process after a failure of a thread, such as one that runs the program of a watch. */
    @SuppressWarnings("SystemExitOutsideMain") // the entry point sets the exit code
    private static void end(Thread thread, Throwable cause) {
        if (!(cause instanceof ExitException)) {
            cause.printStackTrace(System.err);
        }
        Runtime.getRuntime().halt(cause instanceof ExitException exit ? exit.code() : FAILED);
    }

    /**
     * Returns the arguments without loss. The JVM has decoded them, which replaces bytes that are not valid text; on
     * Linux, the kernel has the original ones.
     */
    private static List<String> rawArguments(String[] decoded) {
        boolean lossless = true;
        List<String> raw = new ArrayList<>();
        for (String each : decoded) {
            lossless &= each.indexOf('\ufffd') < 0;
            raw.add(ByteText.encode(each));
        }
        if (lossless) {
            return raw;
        }
        try {
            String line = ByteText.raw(Bytes.wrap(Files.readAllBytes(Path.of("/proc/self/cmdline"))));
            List<String> words = List.of(line.split("\0", -1));
            int end = words.size() - 1; // each word ends with a zero byte
            return words.subList(end - decoded.length, end);
        } catch (IOException e) {
            return raw; // not on Linux
        }
    }
}
