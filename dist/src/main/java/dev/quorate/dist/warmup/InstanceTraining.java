/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.warmup;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Metrics;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.DatabaseFlags;
import dev.quorate.server.runtime.StartWaits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Runs two instances on a temporary database. They run inside the recorded member's JVM, because an AOT cache holds the
 * profiles of only one process.
 */
final class InstanceTraining {
    private static final int ROUNDS = 30;

    private InstanceTraining() {}

    static void run(String url) {
        try (RunningMember first = launch(url);
                RunningMember second = launch(url)) {
            List<Services> instances =
                    List.of(first.awaitReady().services(), second.awaitReady().services());
            for (int round = 0; round < ROUNDS; round++) {
                WarmUpLoad.send(instances.get(round % 2), round);
                List<CompletableFuture<?>> callers = new ArrayList<>();
                for (int i = 0; i < 8; i++) {
                    callers.add(Training.putAndGet(instances.get(i % 2).kv(), i + "/" + round + "/"));
                }
                callers.forEach(CompletableFuture::join);
            }
        }
    }

    private static RunningMember launch(String url) {
        MemberConfig config = MemberConfig.DEFAULTS
                .withStorage(storage -> storage.withEngine("memory"))
                .withClients(clients -> clients.withListenUrls(List.of("http://127.0.0.1:0")));
        Adapters adapters = DatabaseFlags.of(Map.of(DatabaseFlags.URL, url)).addTo(Adapters.INSTALLED);
        Metrics metrics = adapters.first(Metrics.class).orElse(Metrics.NONE);
        return RunningMember.launch(config, metrics, false, adapters, new StartWaits());
    }
}
