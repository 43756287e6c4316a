/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import dev.quorate.api.text.FailureText;
import dev.quorate.server.embed.EmbeddedMember;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Application that embeds a member without client ports. It takes the flags of the server, which always has one. */
final class EmbeddingProgram {
    private EmbeddingProgram() {}

    /** Replaces the server in a command by this program. */
    static void replaceServer(ProcessBuilder server) {
        server.command().remove(0);
        server.command()
                .addAll(
                        0,
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java")
                                        .toString(),
                                "-Xmx256m",
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-cp",
                                System.getProperty("java.class.path"),
                                EmbeddingProgram.class.getName()));
    }

    public static void main(String[] flags) {
        Map<String, String> settings = new HashMap<>();
        for (Iterator<String> words = List.of(flags).iterator(); words.hasNext(); ) {
            String[] flag = words.next().substring(2).split("=", 2);
            settings.put(flag[0], flag.length == 2 ? flag[1] : words.next());
        }
        settings.keySet().removeIf(name -> name.endsWith("client-urls"));
        Path data = Path.of(Objects.requireNonNull(settings.remove("data-dir")));
        Throwable failure;
        try (EmbeddedMember member = EmbeddedMember.on(data).settings(settings).launch()) {
            System.out.println(Surroundings.LAUNCHED);
            member.ready().join();
            System.out.println(Surroundings.READY);
            failure = member.failure().toCompletableFuture().join();
        } catch (RuntimeException e) {
            failure = e;
        }
        System.out.println(FailureText.of(failure));
        System.exit(1);
    }
}
