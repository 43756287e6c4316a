/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.session;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.platform.OwnDefault;
import dev.quorate.api.text.FailureText;
import dev.quorate.client.RemoteSettings;
import dev.quorate.connect.HttpCaller;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ClientSettings;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.print.Display;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apiguardian.api.API;

/** Client and output of a command, as its flags and the environment configure them. */
@API(status = API.Status.INTERNAL)
public final class Session {
    private final Console console;
    private final Arguments arguments;
    private final ClientSettings settings;
    private final Display display;

    private Session(Console console, Arguments arguments, ClientSettings settings, Display display) {
        this.console = console;
        this.arguments = arguments;
        this.settings = settings;
        this.display = display;
    }

    /**
     * Reads the settings. Asks for a password if a user is given without one.
     *
     * @param arguments flags of the command
     * @param console streams and environment
     * @return the session; not connected yet
     * @throws ExitException if a setting is invalid
     */
    public static Session of(Arguments arguments, Console console) {
        return of(arguments, console, false);
    }

    /** Reads the settings. For metrics ports, an {@code http} endpoint ignores the TLS files of the environment. */
    public static Session of(Arguments arguments, Console console, boolean forMetricsPorts) {
        Arguments merged = GlobalFlags.withEnvironment(arguments, console);
        rejectUnusedTlsFiles(forMetricsPorts ? arguments : merged, "", merged.texts("endpoints"));
        ClientSettings settings = SettingsReader.read(merged, console);
        Display display = Display.of(console.out(), console.err(), merged.text("write-out"), merged.bool("hex"));
        return new Session(console, merged, settings, display);
    }

    /** Rejects TLS files, whose flags begin with a prefix, beside an endpoint that would be reached in plain text. */
    public static void rejectUnusedTlsFiles(Arguments arguments, String prefix, List<String> endpoints) {
        String plain = endpoints.stream()
                .filter(url -> url.strip().startsWith("http://"))
                .findFirst()
                .orElse(null);
        for (String flag : List.of(prefix + "cacert", prefix + "cert", prefix + "key")) {
            if (plain != null
                    && !arguments.text(flag).isEmpty()
                    && OwnDefault.REJECT_TLS_FILES_FOR_HTTP.appliesTo(arguments.program())) {
                throw ExitException.badArguments("--" + flag + " has no effect on " + plain + ": use https://, or, to"
                        + " connect without TLS, remove the flags and environment variables that name TLS files");
            }
        }
    }

    /** Returns the output. */
    public Display display() {
        return display;
    }

    public ClientSettings settings() {
        return settings;
    }

    /**
     * Returns the endpoints.
     *
     * @return addresses as the user has given them
     */
    public List<String> endpoints() {
        return settings.endpoints();
    }

    /** Returns the time limit of a command that starts now. */
    public Deadline commandDeadline() {
        return Deadline.after(console.timer(), arguments.nanos("command-timeout"));
    }

    /**
     * Returns whether the user has set a time limit.
     *
     * @return true if {@code --command-timeout} or its variable is set
     */
    public boolean hasCommandTimeout() {
        return arguments.isSet("command-timeout");
    }

    /**
     * Creates a client without a time limit.
     *
     * @throws ExitException if a certificate cannot be read or the authentication fails
     */
    public Client client() {
        return client(settings);
    }

    /**
     * Creates a client with the time limit of the command.
     *
     * @throws ExitException if a certificate cannot be read or the authentication fails
     */
    public Client timedClient() {
        Deadline deadline = commandDeadline();
        return client().within(deadline);
    }

    /** Creates a client without a timeout that can save a snapshot even if the instance has lost its database. */
    public Client snapshotClient() {
        return client(settings, true);
    }

    /** Creates a client on which the time limit of the command applies to each call separately. */
    public Client timedCalls() {
        return client().withinEach(this::commandDeadline);
    }

    /** Creates a client without a time limit for one member. */
    public Client client(String endpoint) {
        return client(settings.withEndpoint(endpoint));
    }

    /**
     * Creates a client without a time limit for other settings.
     *
     * @throws ExitException if a certificate cannot be read or the authentication fails
     */
    public Client client(ClientSettings other) {
        return client(other, false);
    }

    private Client client(ClientSettings other, boolean forSnapshot) {
        try {
            Client client = Client.create(other, this::warn, forSnapshot);
            console.resources().add(client::close);
            return client;
        } catch (IOException e) {
            throw ExitException.badArguments(FailureText.of(e));
        } catch (IllegalArgumentException e) {
            throw new ExitException(ExitException.BAD_CONNECTION, FailureText.of(e));
        } catch (EtcdException e) {
            throw new ExitException(ExitException.BAD_CONNECTION, ErrorText.of(e), e);
        }
    }

    /**
     * Reads an HTTP page from the first endpoint that responds within the time limit of the command.
     *
     * @param token the token of a login, or empty
     * @return empty if the server does not have the page, or denies access to it
     */
    public String page(String path, String token) throws IOException {
        IOException failure = new IOException("no endpoint");
        for (String endpoint : endpoints()) {
            FutureTask<HttpCaller.Response> read = new FutureTask<>(
                    () -> settings.channels().get(endpoint, path, token, console.resources()::add, chain -> {}));
            Thread thread = new Thread(read, "page");
            thread.setDaemon(true);
            thread.start();
            try {
                HttpCaller.Response page = read.get(commandDeadline().remainingNanos(), TimeUnit.NANOSECONDS);
                if (page.status() == 200 || List.of(401, 403, 404).contains(page.status())) {
                    return page.status() == 200 ? page.body() : "";
                }
                failure = new IOException(endpoint + " responds with the status " + page.status());
            } catch (ExecutionException e) {
                failure = new IOException(
                        endpoint + ": " + FailureText.of(Objects.requireNonNullElse(e.getCause(), e)), e);
            } catch (TimeoutException e) {
                failure = new IOException(endpoint + " has not responded within --command-timeout", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw EtcdError.CONTEXT_CANCELED.exception();
            }
        }
        throw failure;
    }

    /**
     * Returns the credentials of a user.
     *
     * @param user {@code name}, {@code name:password}, or empty
     * @param password password if it is given separately
     * @param prompt text that asks for a missing password
     * @param console streams
     */
    public static RemoteSettings.Credentials credentials(String user, String password, String prompt, Console console) {
        return SettingsReader.credentials(user, password, prompt, console);
    }

    private void warn(String problem) {
        console.err().println("warning: " + problem).flush();
    }
}
