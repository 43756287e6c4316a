/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;
import org.jspecify.annotations.Nullable;

/** Running members with scripted responses. They reject other calls, and all other members are unreachable. */
final class ScriptedPeers implements PeerTransportProvider {
    private final Map<String, Answer> answers = new ConcurrentHashMap<>();
    final List<String> asked = new CopyOnWriteArrayList<>();

    ScriptedPeers answer(String url, String name, long clusterId, String body) {
        answers.put(url + " " + name, new Answer(clusterId, Bytes.utf8(body)));
        return this;
    }

    PeerSurvey survey() {
        RemoteMembers network = new RemoteMembers(this, null, PeerSockets.DEFAULTS, 1, new StartWaits());
        return new PeerSurvey(network, new SystemClock(), ForkJoinPool.commonPool());
    }

    @Override
    public String name() {
        return "scripted";
    }

    @Override
    public Peers open(PeerSettings settings, PeerObserver observer) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<Answer> ask(
            String url, String name, Bytes request, @Nullable PeerTls tls, PeerSockets sockets, long timeoutNanos) {
        asked.add(url + " " + name);
        Answer answer = answers.get(url + " " + name);
        boolean runs = answers.keySet().stream().anyMatch(call -> call.startsWith(url + " "));
        return answer == null
                ? CompletableFuture.failedFuture(new PeerCallException(
                        runs ? PeerCallException.Reason.NOT_HANDLED : PeerCallException.Reason.UNREACHABLE,
                        "no answer"))
                : CompletableFuture.completedFuture(answer);
    }
}
