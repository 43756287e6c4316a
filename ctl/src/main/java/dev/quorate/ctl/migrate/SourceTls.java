/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.migrate;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.channel.Certificates;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ClientSettings;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.session.Session;
import java.io.IOException;
import java.net.SocketException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The TLS flags for the source of a live copy. */
final class SourceTls {
    private static final List<String> FLAGS = List.of("from-cacert", "from-cert", "from-key");

    private SourceTls() {}

    /** Reads the files of the flags. Returns null if there are none, so that the stores of the JVM apply. */
    static @Nullable SSLContext context(Arguments arguments, List<URI> endpoints) {
        if (!isUsed(endpoints)) {
            refuseFlags(arguments, "unless an address of --from begins with https://");
        }
        Certificates files = new Certificates(
                arguments.text("from-cert"),
                arguments.text("from-key"),
                arguments.text("from-cacert"),
                "",
                true,
                false);
        if (files.cert().isEmpty() != files.key().isEmpty()) {
            throw ExitException.badArguments("--from-cert and --from-key must be given together");
        }
        try {
            return files.isConfigured() ? files.context() : null;
        } catch (IOException e) {
            throw ExitException.badArguments("cannot load the TLS files for --from: " + FailureText.of(e));
        }
    }

    /**
     * Fails if the TLS files of the new cluster may be meant for the source, and the new cluster does not respond with
     * them. The copy would otherwise wait for it forever, before it asks the source.
     */
    static void refuseMisplacedFiles(Arguments arguments, List<URI> endpoints, Session session) {
        ClientSettings settings = session.settings();
        Certificates target = settings.channels().tls();
        List<String> advice = new ArrayList<>();
        if (!target.authorities().isEmpty() && arguments.text("from-cacert").isEmpty()) {
            advice.add("--cacert applies to the new cluster: give the CA of the old one with --from-cacert");
        }
        if (!target.cert().isEmpty() && arguments.text("from-cert").isEmpty()) {
            advice.add("--cert and --key apply to the new cluster: the old one needs --from-cert and --from-key");
        }
        if (advice.isEmpty() || !isUsed(endpoints)) {
            return;
        }
        try (Client anonymous = session.client(settings.withToken(""))) {
            anonymous.within(session.commandDeadline()).cluster(cluster -> cluster.memberList(false));
        } catch (EtcdException e) {
            if (e.is(EtcdError.CONTEXT_DEADLINE_EXCEEDED) || e.code() == StatusCode.UNAVAILABLE) {
                throw new ExitException(
                        ExitException.FAILED,
                        "cannot reach the new cluster: " + ErrorText.of(e) + "; " + String.join("; ", advice));
            } // any other error is a response, such as the demand for a login
        }
    }

    private static boolean isUsed(List<URI> endpoints) {
        return endpoints.stream().anyMatch(each -> "https".equalsIgnoreCase(each.getScheme()));
    }

    static void refuseFlags(Arguments arguments, String condition) {
        for (String name : FLAGS) {
            if (!arguments.text(name).isEmpty()) {
                throw ExitException.badArguments("--" + name + " has no effect " + condition);
            }
        }
    }

    /** Returns the clause that names the flags which help after a failure to read the source; empty if none do. */
    static String advice(IOException failure, List<URI> endpoints) {
        String text = FailureText.of(failure);
        if (text.contains("unknown authority")) {
            return "; give the CA of the old cluster with --from-cacert";
        }
        // In TLS 1.3, a server refuses the client after the handshake, so its alert may be lost with the connection.
        Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
        boolean lost = cause.getClass() == SocketException.class || FailureText.isClosedConnection(cause);
        return text.contains("fatal alert") || (lost && isUsed(endpoints))
                ? "; if the old cluster requires a client certificate, give one that it trusts with --from-cert and"
                        + " --from-key"
                : "";
    }
}
