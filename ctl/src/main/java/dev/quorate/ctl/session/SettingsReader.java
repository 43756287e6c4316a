/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.session;

import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.api.platform.OwnDefault;
import dev.quorate.api.text.FailureText;
import dev.quorate.client.RemoteSettings.Credentials;
import dev.quorate.client.dns.SrvLookup;
import dev.quorate.ctl.channel.Certificates;
import dev.quorate.ctl.channel.ChannelFactory;
import dev.quorate.ctl.client.ClientSettings;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.text.Quoted;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Turns global flags into settings of the client. */
final class SettingsReader {
    /** The limits of etcd's client. */
    private static final int SEND_MAX = 2 * 1024 * 1024;

    private static final int RECEIVE_MAX = Integer.MAX_VALUE - 16;

    private SettingsReader() {}

    static ClientSettings read(Arguments arguments, Console console) {
        String domain = arguments.text("discovery-srv");
        boolean insecureDiscovery = arguments.bool("insecure-discovery");
        List<String> endpoints = domain.isEmpty()
                ? List.of()
                : discover(domain, arguments.text("discovery-srv-name"), insecureDiscovery, console);
        Certificates tls = new Certificates(
                file(arguments, "cert"),
                file(arguments, "key"),
                file(arguments, "cacert"),
                insecureDiscovery ? "" : domain,
                arguments.bool("insecure-transport"),
                arguments.bool("insecure-skip-tls-verify"));
        Credentials credentials = credentials(arguments, console);
        ClientSettings settings = new ClientSettings(
                endpoints.isEmpty() ? arguments.texts("endpoints") : endpoints,
                channels(arguments, tls, console),
                credentials,
                arguments.nanos("dial-timeout"));
        if (arguments.bool("debug")) {
            printSettings(arguments, console);
        }
        return settings;
    }

    private static List<String> discover(String domain, String suffix, boolean insecure, Console console) {
        List<String> endpoints = new ArrayList<>();
        try {
            for (ServiceEndpoint found : SrvLookup.ofPlatform().clientEndpoints(domain, suffix)) {
                if (insecure || found.scheme().equals("https")) {
                    endpoints.add(found.url());
                } else {
                    console.err().println("ignoring discovered insecure endpoint " + Quoted.of(found.url()));
                }
            }
        } catch (IOException e) {
            throw new ExitException(ExitException.FAILED, FailureText.of(e));
        }
        return endpoints;
    }

    private static String file(Arguments arguments, String flag) {
        String file = arguments.text(flag);
        if (file.isEmpty() && arguments.isSet(flag)) {
            throw ExitException.badArguments("empty string is passed to --" + flag + " option");
        }
        return file;
    }

    private static Credentials credentials(Arguments arguments, Console console) {
        String token = arguments.text("auth-jwt-token");
        if (!token.isEmpty()) {
            return new Credentials("", "", token);
        }
        if (arguments.text("user").matches("[^:]+:")
                && arguments.text("password").isEmpty()
                && OwnDefault.REJECT_EMPTY_PASSWORD.appliesTo(arguments.program())) {
            console.err()
                    .println(
                            "warning: the password is empty, so the user is not logged in; set one with \"user passwd\"");
        }
        return credentials(arguments.text("user"), arguments.text("password"), "Password: ", console);
    }

    /** Splits {@code name:password} unless the password is given separately. Asks for a password that is missing. */
    static Credentials credentials(String user, String password, String prompt, Console console) {
        if (user.isEmpty()) {
            return new Credentials("", "", "");
        }
        if (!password.isEmpty()) {
            return new Credentials(user, password, "");
        }
        int colon = user.indexOf(':');
        if (colon >= 0) {
            return new Credentials(user.substring(0, colon), user.substring(colon + 1), "");
        }
        String entered = console.user().askPassword(console, prompt);
        if (entered.isEmpty()) {
            console.err().println("warning: no password was entered, so " + user + " is not logged in");
        }
        return new Credentials(user, entered, "");
    }

    private static ChannelFactory channels(Arguments arguments, Certificates tls, Console console) {
        long sendMax = arguments.number("max-request-bytes");
        long receiveMax = arguments.number("max-recv-bytes");
        if (receiveMax > 0 && sendMax > receiveMax) {
            throw new ExitException(
                    ExitException.BAD_CONNECTION,
                    "gRPC message recv limit (" + receiveMax + " bytes) must be greater than send limit (" + sendMax
                            + " bytes)");
        }
        return new ChannelFactory(
                console.timer(),
                tls,
                arguments.nanos("dial-timeout"),
                arguments.nanos("keepalive-time"),
                arguments.nanos("keepalive-timeout"),
                sendMax > 0 ? limited(sendMax) : SEND_MAX,
                receiveMax > 0 ? limited(receiveMax) : RECEIVE_MAX);
    }

    private static int limited(long bytes) {
        return (int) Math.min(bytes, RECEIVE_MAX);
    }

    private static void printSettings(Arguments arguments, Console console) {
        for (dev.quorate.ctl.line.Flag flag : GlobalFlags.all()) {
            boolean secret = flag.name().equals("password") || flag.name().equals("auth-jwt-token");
            console.err()
                    .println("ETCDCTL_" + flag.name().replace('-', '_').toUpperCase(java.util.Locale.ROOT) + "="
                            + (secret ? "" : arguments.text(flag.name())));
        }
    }
}
