/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;

/**
 * Three instances of an application, each with its own member. One of them runs a job. When it stops, another one takes
 * over. The instances share a JVM here; in production, each has its own machine.
 */
public final class ElectedJob {
    private ElectedJob() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        Path data = Files.createTempDirectory("elected-job");
        String cluster = clusterOnFreePorts();
        Map<String, EmbeddedMember> members = new HashMap<>();
        Map<String, Quorate> stores = new HashMap<>();
        BlockingQueue<String> working = new LinkedBlockingQueue<>();
        try {
            for (String name : List.of("a", "b", "c")) { // unlike start(), launch() does not wait for a majority
                members.put(name, EmbeddedMember.on(data.resolve(name)).name(name).initialCluster(cluster).launch());
            }
            members.forEach((name, member) -> {
                member.ready().join();
                Quorate store = member.client();
                stores.put(name, store);
                store.lead("job", name, hold -> runJob(name, store, hold, working));
            });

            String first = working.take();
            System.out.println("stopping " + first);
            stores.remove(first).close();
            members.remove(first).close();
            String next;
            do {
                next = working.take();
            } while (next.equals(first));
            System.out.println(next + " has taken over");
        } finally {
            stores.values().forEach(Quorate::close);
            members.values().forEach(EmbeddedMember::close);
            delete(data);
        }
    }

    /** If this throws, as it may while the members elect a leader, the instance campaigns again. */
    private static void runJob(String name, Quorate store, Hold hold, BlockingQueue<String> working)
            throws InterruptedException {
        store.fencedBy(hold).put("job-owner", name); // throws if this instance has lost the leadership unnoticed
        System.out.println(name + " runs the job with token " + hold.token());
        working.add(name);
        Thread.sleep(Long.MAX_VALUE); // the work; interrupted when the leadership ends
    }

    private static String clusterOnFreePorts() throws IOException {
        int a = freePort(10_000);
        int b = freePort(a + 1);
        int c = freePort(b + 1);
        return "a=http://127.0.0.1:" + a + ",b=http://127.0.0.1:" + b + ",c=http://127.0.0.1:" + c;
    }

    /** A port that the system chooses could go to an outgoing connection before its member listens on it. */
    private static int freePort(int first) throws IOException {
        for (int port = first; ; port++) {
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (BindException inUse) {
                if (port == first + 100) {
                    throw inUse;
                }
            }
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
