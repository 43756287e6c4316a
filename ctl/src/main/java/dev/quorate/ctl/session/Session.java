/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.session;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import dev.quorate.client.RemoteSettings;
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
        Arguments merged = GlobalFlags.withEnvironment(arguments, console);
        ClientSettings settings = SettingsReader.read(merged, console);
        Display display = Display.of(console.out(), console.err(), merged.text("write-out"), merged.bool("hex"));
        return new Session(console, merged, settings, display);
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
        try {
            Client client = Client.create(other, this::warn);
            console.resources().add(client::close);
            return client;
        } catch (IOException e) {
            throw ExitException.badArguments(FailureText.of(e));
        } catch (IllegalArgumentException e) {
            throw new ExitException(ExitException.BAD_CONNECTION, FailureText.of(e));
        } catch (EtcdException e) {
            throw new ExitException(ExitException.BAD_CONNECTION, ErrorText.of(e));
        }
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
