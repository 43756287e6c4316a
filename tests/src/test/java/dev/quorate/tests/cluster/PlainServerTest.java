/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Metrics;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.TextSettings;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Servers get one initial cluster, and {@code a} has run alone before. {@link PlainStoreTest} has embedded members. */
@Timeout(120)
@Tag("slow")
class PlainServerTest {
    private final Map<String, String> urls = new TreeMap<>(Map.of("a", url(), "b", url(), "c", url()));
    private final Map<String, String> flags = new HashMap<>();
    private final List<RunningMember> launched = new CopyOnWriteArrayList<>();
    private Adapters adapters = Adapters.INSTALLED;

    @TempDir
    Path work;

    @AfterEach
    void close() {
        launched.forEach(RunningMember::close);
    }

    @Test
    void newServersYieldToAPlainStoreAndJoinItWithTheAutopilot() throws Exception {
        runAlone("a");
        RunningMember early = launch("b");
        RunningMember a = launch("a").awaitReady();

        assertThatThrownBy(() -> launch("c"))
                .isInstanceOf(BootException.class)
                .hasMessageContainingAll("c in data dir", "second store beside a at " + urls.get("a"), "--autopilot");
        assertThat(work.resolve("c").resolve("member")).doesNotExist();
        assertThat(early.failure().get()).hasMessageContainingAll("b in data dir", "second store beside a at");
        assertThat(hasKey(a)).isTrue();

        close();
        flags.put("autopilot", "true");
        List<CompletableFuture<RunningMember>> starts = Stream.of("a", "b", "c")
                .map(name -> CompletableFuture.supplyAsync(
                        () -> launch(name).awaitReady(), task -> new Thread(task).start()))
                .toList();
        for (CompletableFuture<RunningMember> start : starts) {
            assertThat(hasKey(start.get())).isTrue();
        }
    }

    @Test
    void aNewServerYieldsToAPlainStoreThatStillRunsWithTheDefaultName() {
        String url = url();
        urls.put("default", url);
        flags.put("initial-cluster", "default=" + url);
        launch("default").awaitReady();
        flags.clear();

        assertThatThrownBy(() -> launch("b"))
                .isInstanceOf(BootException.class)
                .hasMessageContaining("second store beside default at " + url);
    }

    @Test
    void aPlainStoreYieldsToARunningClusterAndStillStartsApart() throws Exception {
        runAlone("a");
        startBesideEachOther("b", "c");

        assertThatThrownBy(() -> launch("a").awaitReady())
                .isInstanceOf(BootException.class)
                .hasMessageContainingAll("a in data dir", "holds another store", "remove initial-cluster");

        urls.keySet().retainAll(List.of("a"));
        assertThat(hasKey(launch("a").awaitReady())).isTrue();
    }

    @Test
    void aPlainStoreServesBesideAHangingPeerAndThenAsksNoMore() throws IOException {
        runAlone("a");
        try (ServerSocket hung = hang("b")) {
            assertThat(hasKey(launch("a").awaitReady())).isTrue();

            hung.accept().close();
            hung.setSoTimeout(6_000); // an embedded member asks again after five seconds
            assertThatThrownBy(() -> hung.accept().close()).isInstanceOf(SocketTimeoutException.class);
        }
    }

    /** Vert.x logs a warning if a call begins on the thread of another one. */
    @Test
    void asksEtcdForItsMembersOutsideTheThreadOfTheRejectedCall() {
        runAlone("a");
        Executor transportThread = CompletableFuture.delayedExecutor(
                200, TimeUnit.MILLISECONDS, task -> new Thread(task, "transport").start());
        List<String> threads = new CopyOnWriteArrayList<>();
        PeerTransportProvider real = Adapters.INSTALLED
                .all(PeerTransportProvider.class)
                .filter(provider -> provider.name().equals("http"))
                .findFirst()
                .orElseThrow();
        InvocationHandler rejecting = (proxy, method, arguments) -> {
            if (!method.getName().equals("ask")) {
                return method.invoke(real, arguments);
            }
            threads.add(Thread.currentThread().getName());
            CompletableFuture<Void> answer = new CompletableFuture<>();
            transportThread.execute(
                    () -> answer.completeExceptionally(new PeerCallException(Reason.NOT_HANDLED, "not found")));
            return answer;
        };
        Class<PeerTransportProvider> type = PeerTransportProvider.class;
        adapters = adapters.with(
                type, type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, rejecting)));

        launch("a").awaitReady();

        assertThat(threads).hasSizeGreaterThan(2).doesNotContain("transport");
    }

    @Test
    void aMajorityBootstrapsBesideAHangingPeer() throws Exception {
        try (ServerSocket hung = hang("a")) {
            startBesideEachOther("b", "c");
            hung.accept().close();
        }
    }

    @Test
    void aStoreWithItsOwnNameAndUrlIgnoresTheList() throws Exception {
        flags.put("initial-cluster", "a=" + urls.get("a"));
        launch("a").awaitReady().close();
        flags.clear();
        startBesideEachOther("b", "c");

        assertThat(launch("a").awaitReady().failure()).isNotDone();
    }

    @Test
    void aServerIsNotRefusedOnTheDataOfAnotherMember() throws Exception {
        startBesideEachOther("a", "b");
        close();
        Files.move(work.resolve("a"), work.resolve("c"));

        assertThat(launch("c").failure()).isNotDone();
    }

    private void startBesideEachOther(String one, String other) throws InterruptedException, ExecutionException {
        CompletableFuture.allOf(launch(one).ready(), launch(other).ready()).get();
    }

    private ServerSocket hang(String name) throws IOException {
        int port = URI.create(urls.getOrDefault(name, "")).getPort();
        ServerSocket socket = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        socket.setSoTimeout(60_000);
        return socket;
    }

    private static boolean hasKey(RunningMember member) {
        RangeRequest request = RangeRequest.of(Bytes.utf8("owner"));
        return !member.services().kv().range(request).join().kvs().isEmpty();
    }

    private static String url() {
        return "http://127.0.0.1:" + FreePort.next();
    }

    private void runAlone(String name) {
        try (Quorate alone = Quorate.open("file:" + work.resolve(name))) {
            alone.put("owner", name);
        }
    }

    private RunningMember launch(String name) {
        Map<String, String> all = new HashMap<>(Map.of(
                "name",
                name,
                "data-dir",
                work.resolve(name).toString(),
                "storage",
                "h2",
                "listen-peer-urls",
                urls.getOrDefault(name, ""),
                "initial-advertise-peer-urls",
                urls.getOrDefault(name, ""),
                "initial-cluster",
                urls.entrySet().stream().map(Object::toString).collect(Collectors.joining(",")),
                "heartbeat-interval",
                "50",
                "election-timeout",
                "500"));
        all.putAll(flags);
        LaunchSettings settings = LaunchSettings.of(TextSettings.of(all).applyTo(MemberConfig.DEFAULTS));
        RunningMember member = RunningMember.launch(settings, Metrics.NONE, adapters, new StartWaits());
        launched.add(member);
        return member;
    }
}
