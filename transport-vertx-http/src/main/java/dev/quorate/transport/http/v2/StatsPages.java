/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.text.JsonWriter;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Pages {@code /v2/stats/self} and {@code /v2/stats/leader}, without the message counts and latencies of etcd, which
 * this member does not measure. Thread-safe.
 */
final class StatsPages {
    private static final int FORBIDDEN = 403;
    private static final String JSON = "application/json";

    private final Cluster cluster;
    private final Maintenance maintenance;
    private final Health health;
    private final LongSupplier wallMillis;
    private final Instant started =
            Instant.ofEpochMilli(ManagementFactory.getRuntimeMXBean().getStartTime());

    StatsPages(Services services, LongSupplier wallMillis) {
        Services all = services.as(Caller.TRUSTED);
        this.cluster = all.cluster();
        this.maintenance = all.maintenance();
        this.health = all.health();
        this.wallMillis = wallMillis;
    }

    CompletableFuture<Page> self(HttpRequest request) {
        return maintenance.status().thenCombine(cluster.memberList(false), (status, list) -> {
            boolean leads = status.leader() == status.header().memberId();
            return Page.ok(
                    JSON,
                    "{\"name\":" + JsonWriter.quote(nameOf(list.members(), status)) + ",\"id\":\""
                            + Long.toHexString(status.header().memberId()) + "\",\"state\":\""
                            + (leads ? "StateLeader" : "StateFollower") + "\",\"startTime\":\"" + started
                            + "\",\"leaderInfo\":{\"leader\":\"" + Long.toHexString(status.leader())
                            + "\""
                            + health.leaderUptime().map(this::leaderTimes).orElse("") + "}}");
        });
    }

    private static String nameOf(List<Member> members, StatusResponse status) {
        return members.stream()
                .filter(member -> member.id() == status.header().memberId())
                .map(Member::name)
                .findFirst()
                .orElse("");
    }

    private String leaderTimes(Duration uptime) {
        Instant since = Instant.ofEpochMilli(wallMillis.getAsLong() - uptime.toMillis());
        return ",\"uptime\":\"" + DurationText.format(uptime.toNanos()) + "\",\"startTime\":\"" + since + "\"";
    }

    CompletableFuture<Page> leader(HttpRequest request) {
        return maintenance.status().thenCombine(cluster.memberList(false), (status, list) -> {
            long self = status.header().memberId();
            if (status.leader() != self) {
                return ErrorPages.message(FORBIDDEN, "not current leader");
            }
            String json = list.members().stream()
                    .filter(member -> member.id() != self)
                    .map(member -> "\"" + Long.toHexString(member.id()) + "\":{}")
                    .collect(Collectors.joining(",", "{", "}"));
            return Page.ok(JSON, "{\"leader\":\"" + Long.toHexString(self) + "\",\"followers\":" + json + "}");
        });
    }
}
