/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.proxy;

import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.text.FailureText;
import dev.quorate.dist.log.Logging;
import dev.quorate.dist.settings.CommandLine;
import dev.quorate.dist.settings.Usage;
import dev.quorate.logging.Logs;
import dev.quorate.server.config.Declarations;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** The commands {@code gateway start} and {@code grpc-proxy start}. Their flags have no environment variables. */
@API(status = API.Status.INTERNAL)
public final class ProxyCommands {
    private static final Set<String> NAMES = Set.of("gateway", "grpc-proxy");
    private static final int FAILED = 1;

    private ProxyCommands() {}

    /** A proxy with the values of its flags. */
    public interface Command {
        /** Returns the lowest level to log. */
        String logLevel();

        /**
         * Starts the proxy, which the caller closes.
         *
         * @param failure called when the running proxy fails
         */
        AutoCloseable start(FaultHandler failure) throws IOException;
    }

    /** Returns whether a command line starts a proxy and not a server. */
    public static boolean includes(List<String> arguments) {
        return !arguments.isEmpty() && NAMES.contains(arguments.get(0));
    }

    static Declarations declared(String name) {
        return name.equals("gateway") ? GatewayCommand.ALL : GrpcProxyCommand.ALL;
    }

    /** Reads a command line that begins with the name of a proxy, or throws a {@link CommandLine.UsageException}. */
    public static Command parse(List<String> arguments) {
        String name = arguments.get(0);
        Map<String, String> given = CommandLine.ofProxy(declared(name), arguments.subList(1, arguments.size()));
        return name.equals("gateway") ? new GatewayCommand(given) : new GrpcProxyCommand(given);
    }

    /**
     * Runs a proxy until a signal ends the process.
     *
     * @param end ends the process after a failure
     * @param started called when the proxy listens
     * @return the exit code if the proxy does not start
     */
    public static int run(
            List<String> arguments,
            Thread.UncaughtExceptionHandler end,
            Runnable started,
            PrintStream out,
            PrintStream err) {
        Command command;
        try {
            command = parse(arguments);
        } catch (CommandLine.UsageException e) {
            String usage = Usage.ofProxy(arguments.get(0), declared(arguments.get(0)));
            if (e.exitCode() == 0) {
                out.print(usage);
            } else {
                err.println("Error: " + e.getMessage());
                err.print(usage);
            }
            return e.exitCode();
        }
        Logging.start(command.logLevel(), "json", "default");
        Thread.setDefaultUncaughtExceptionHandler(end);
        Logs.of(ProxyCommands.class).atInfo().addKeyValue("args", arguments).log("Running: ");
        try {
            AutoCloseable running = command.start(cause -> end.uncaughtException(Thread.currentThread(), cause));
            Runtime.getRuntime().addShutdownHook(new Thread(() -> close(running), "quorate-shutdown"));
        } catch (IOException | IllegalArgumentException e) {
            err.println(FailureText.of(e));
            return FAILED;
        }
        started.run();
        return new CompletableFuture<Integer>().join(); // never completes: a signal ends the process
    }

    private static void close(AutoCloseable running) {
        try {
            running.close();
        } catch (Exception e) {
            Logs.of(ProxyCommands.class).warn("the proxy did not stop", e);
        }
    }
}
