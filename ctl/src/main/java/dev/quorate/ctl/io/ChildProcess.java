/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apiguardian.api.API;

/** Programs that commands start. They share standard output and standard error with this process. */
@API(status = API.Status.INTERNAL)
public final class ChildProcess {
    /** Holds the locale of the user. The launcher saves it before it sets a UTF-8 locale for the JVM. */
    private static final String LOCALE = "QUORATE_LC_ALL";

    private ChildProcess() {}

    /**
     * Runs a program and waits until it has ended.
     *
     * @param command program and arguments
     * @param variables additional environment variables
     * @return its exit code
     * @throws IOException if the program cannot be started; the message has the text of Go
     * @throws InterruptedException if the thread is interrupted
     */
    public static int run(List<String> command, Map<String, String> variables)
            throws IOException, InterruptedException {
        ProcessBuilder builder = prepare(command)
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectInput(ProcessBuilder.Redirect.from(new java.io.File("/dev/null")));
        builder.environment().putAll(variables);
        try {
            return builder.start().waitFor();
        } catch (IOException e) {
            throw new IOException("exec: \"" + command.get(0) + "\": executable file not found in $PATH", e);
        }
    }

    /**
     * Prepares a program with the locale of the user. It shares standard error with this process.
     *
     * @param command program and arguments
     * @return the program, with pipes for standard input and output
     */
    public static ProcessBuilder prepare(List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        String locale = builder.environment().remove(LOCALE);
        if (locale != null) {
            builder.environment().remove("LC_ALL");
            if (!locale.isEmpty()) {
                builder.environment().put("LC_ALL", locale);
            }
        }
        return builder;
    }
}
