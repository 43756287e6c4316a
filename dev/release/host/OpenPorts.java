/* SPDX-License-Identifier: Apache-2.0 */
import dev.quorate.server.boot.BootException;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * An application that opens a client port, and a peer port of the transport in its argument, if it has one. Prints the
 * answer of the JSON gateway, or why the member has refused to start. dev/release/outside runs it beside other libraries.
 */
public final class OpenPorts {
    public static void main(String[] arguments) throws IOException {
        EmbeddedMember.Builder builder = EmbeddedMember.inMemory().listen("http://127.0.0.1:0");
        if (arguments.length > 0) {
            builder.listenPeerUrls(List.of("http://127.0.0.1:0")).peerTransport(arguments[0]);
        }
        try (EmbeddedMember member = builder.start()) {
            URLConnection call = URI.create(member.clientUrls().get(0) + "/v3/maintenance/status").toURL().openConnection();
            call.setDoOutput(true);
            call.getOutputStream().write("{}".getBytes(StandardCharsets.UTF_8));
            try (InputStream answer = call.getInputStream()) {
                System.out.println("served: " + new String(answer.readAllBytes(), StandardCharsets.UTF_8));
            }
        } catch (BootException e) {
            System.out.println("refused: " + e.getMessage());
        }
    }
}
