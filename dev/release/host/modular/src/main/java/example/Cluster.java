/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Quorate;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Forms a cluster of three instances, and runs the command in its arguments with a client URL as a further argument.
 * Then each instance prints the greeting that the command has written.
 */
public final class Cluster {
    public static void main(String[] arguments) throws IOException, InterruptedException {
        List<String> urls = freeUrls(4);
        String shared = "autopilot=true&initial-cluster=a=%s,b=%s,c=%s".formatted(urls.get(0), urls.get(1), urls.get(2));
        List<CompletableFuture<Quorate>> opening = Stream.of(
                        "file:a?name=a&listen-client-urls=" + urls.get(3), "file:b?name=b", "file:c?name=c")
                .map(url -> CompletableFuture.supplyAsync(
                        () -> Quorate.open(url + "&" + shared), task -> new Thread(task).start()))
                .toList();
        try (Quorate a = opening.get(0).join();
                Quorate b = opening.get(1).join();
                Quorate c = opening.get(2).join()) {
            List<String> command = new ArrayList<>(List.of(arguments));
            command.add(urls.get(3));
            if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
                throw new IOException("the client has failed");
            }
            for (Quorate store : List.of(a, b, c)) {
                System.out.println(store.get("greeting").orElseThrow().text());
            }
        }
    }

    /** Keeps each port open until all ports are found, so that they differ. */
    private static List<String> freeUrls(int count) throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            List<String> urls = count == 1 ? new ArrayList<>() : freeUrls(count - 1);
            urls.add("http://127.0.0.1:" + socket.getLocalPort());
            return urls;
        }
    }
}
