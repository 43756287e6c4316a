/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.warmup;

import dev.quorate.api.error.EtcdException;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.client.grpc.GrpcChannel;
import dev.quorate.client.grpc.GrpcSettings;
import dev.quorate.logging.Logs;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/**
 * Sends requests to a temporary member before the server starts. Disabled by default.
 *
 * <p>The build uses it to record the classes of the request path in the class-data archive. It can also compile this
 * code before the first client connects, see the system property {@code quorate.warmup.millis}.
 *
 * <p>The temporary member listens on a random port of the loopback interface and has its own metrics. It is in memory,
 * unless {@code quorate.warmup.storage} names another storage engine, whose classes the archive should contain, too.
 * With {@code quorate.warmup.members} greater than 1 it belongs to a cluster of temporary members, so that the archive
 * also contains the classes that connect members over TLS; that needs another engine than {@code memory}.
 */
@API(status = API.Status.INTERNAL)
public final class WarmUp {

    private WarmUp() {}

    /**
     * Sends requests for a limited time. A failure is only logged, since the server works without warm-up.
     *
     * @param millis duration; 0 disables the warm-up
     */
    public static long run(long millis) {
        if (millis <= 0) {
            return 0;
        }
        List<AutoCloseable> parts = new ArrayList<>();
        try {
            for (MemberConfig config : members(Integer.getInteger("quorate.warmup.members", 1))) {
                parts.add(RunningMember.launch(config));
            }
            List<RemoteServices> clients = new ArrayList<>();
            for (AutoCloseable member : List.copyOf(parts)) {
                RemoteServices client = RemoteServices.create(
                        ((RunningMember) member).awaitReady().clientUrls(),
                        url -> new GrpcChannel(url, GrpcSettings.DEFAULTS),
                        RemoteSettings.defaults());
                parts.add(client);
                clients.add(client);
            }
            return load(clients, new CompletableFuture<Void>().completeOnTimeout(null, millis, TimeUnit.MILLISECONDS));
        } catch (IOException | BootException | CompletionException | EtcdException e) {
            Logs.of(WarmUp.class).debug("warm-up failed", e);
            return 0;
        } finally {
            Thread cleaner = new Thread(() -> close(parts), "quorate-warm-up");
            cleaner.setDaemon(true);
            cleaner.start();
        }
    }

    private static List<MemberConfig> members(int count) throws IOException {
        String engine = System.getProperty("quorate.warmup.storage", "memory");
        SortedMap<String, List<String>> peers = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            peers.put("warm-up-" + i, List.of("https://127.0.0.1:" + freePort()));
        }
        List<MemberConfig> members = new ArrayList<>();
        peers.forEach((name, urls) -> {
            MemberConfig alone = MemberConfig.DEFAULTS
                    .with(Flags.NAME, name)
                    .with(Flags.STORAGE, engine)
                    .with(Flags.DATA_DIR, Path.of("unused-by-" + name))
                    .with(Flags.LISTEN_CLIENT_URLS, List.of("http://127.0.0.1:0"));
            members.add(
                    count == 1
                            ? alone
                            : alone.with(Flags.LISTEN_PEER_URLS, urls)
                                    .with(Flags.INITIAL_ADVERTISE_PEER_URLS, urls)
                                    .with(Flags.PEER_TLS.autoTls, true)
                                    .with(Flags.INITIAL_CLUSTER, Optional.of(new InitialCluster(peers))));
        });
        return members;
    }

    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    /** Gives each member at least one round, because followers run other code than the leader. */
    private static long load(List<RemoteServices> members, Future<?> end) {
        long answered = 0;
        for (int round = 0; round < members.size() || !end.isDone(); round++) {
            answered += WarmUpLoad.send(members.get(round % members.size()), round);
        }
        return answered;
    }

    private static void close(List<AutoCloseable> parts) {
        for (int i = parts.size() - 1; i >= 0; i--) {
            try {
                parts.get(i).close();
            } catch (Exception e) {
                Logs.of(WarmUp.class).debug("cannot close the temporary member", e);
            }
        }
    }
}
