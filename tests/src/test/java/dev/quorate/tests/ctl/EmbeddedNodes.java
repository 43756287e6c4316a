/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Embedded members for a test. Their disks are real files, whose writes the test can delay. */
abstract class EmbeddedNodes {
    @TempDir
    Path work;

    final List<Node> nodes = new ArrayList<>();

    final class Node {
        final String name = "m" + (nodes.size() + 1);
        final String peerUrl = "http://127.0.0.1:" + FreePort.next();
        final int port = FreePort.next();
        final String url = "http://127.0.0.1:" + port;
        final Map<String, String> settings = new HashMap<>(Map.of(
                "name",
                name,
                "listen-peer-urls",
                peerUrl,
                "initial-advertise-peer-urls",
                peerUrl,
                "listen-client-urls",
                url,
                "advertise-client-urls",
                url));
        volatile Runnable beforeLogWrite = () -> {};

        @Nullable
        EmbeddedMember running;

        Node(String... more) {
            nodes.add(this);
            for (String setting : more) {
                settings.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
            }
        }

        Node launch() {
            Path data = ObservedFiles.of(work.resolve(name), (operation, paths) -> {
                if (operation.equals("write") && paths.get(0).toString().contains("/member/wal")) {
                    beforeLogWrite.run();
                }
            });
            running = EmbeddedMember.on(data).settings(settings).launch();
            return this;
        }

        EmbeddedMember member() {
            Objects.requireNonNull(running).ready().join();
            return Objects.requireNonNull(running);
        }

        StatusResponse status() {
            return member().maintenance().status().join();
        }

        long put(String key, int bytes) {
            return member().kv()
                    .put(PutRequest.of(Bytes.utf8(key), Bytes.utf8("v".repeat(bytes))))
                    .join()
                    .header()
                    .revision();
        }

        void compact() {
            member().kv()
                    .compact(new CompactionRequest(status().header().revision(), true))
                    .join();
        }

        void stop() {
            if (running != null) {
                running.close();
                running = null;
            }
        }
    }

    @AfterEach
    void stop() {
        nodes.forEach(Node::stop);
    }

    Node single(String... settings) {
        Node node = new Node(settings).launch();
        node.member();
        return node;
    }

    String initialCluster() {
        return nodes.stream()
                .map(node -> node.name + "=" + node.settings.get("initial-advertise-peer-urls"))
                .collect(Collectors.joining(","));
    }

    /** Starts the nodes as one cluster, and makes the first one its leader. */
    void cluster(Node... all) {
        nodes.forEach(node -> node.settings.put("initial-cluster", initialCluster()));
        nodes.forEach(Node::launch);
        makeLeader(all[0]);
    }

    void makeLeader(Node leader) {
        long id = leader.status().header().memberId();
        Conditions.await("the leader " + leader.name, () -> {
            for (Node node : nodes) {
                node.member()
                        .maintenance()
                        .moveLeader(id)
                        .exceptionally(notLeader -> null)
                        .join();
            }
            return nodes.stream().allMatch(node -> node.status().leader() == id);
        });
    }
}
