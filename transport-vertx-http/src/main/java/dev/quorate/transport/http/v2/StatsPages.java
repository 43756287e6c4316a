/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Json;
import dev.quorate.transport.http.route.Page;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Pages {@code /v2/stats/self} and {@code /v2/stats/leader}. Thread-safe. */
final class StatsPages {
    private static final int FORBIDDEN = 403;
    private static final String JSON = "application/json";

    private final Cluster cluster;
    private final Maintenance maintenance;
    private final Supplier<String> metricsText;
    private final LongSupplier wallMillis;
    private final Instant started =
            Instant.ofEpochMilli(ManagementFactory.getRuntimeMXBean().getStartTime());

    // Guarded by this object.
    private long leader;
    private Instant leaderSince = started;

    StatsPages(Services services, Supplier<String> metricsText, LongSupplier wallMillis) {
        Services all = services.as(Caller.TRUSTED);
        this.cluster = all.cluster();
        this.maintenance = all.maintenance();
        this.metricsText = metricsText;
        this.wallMillis = wallMillis;
    }

    CompletableFuture<Page> self(HttpRequest request) {
        return maintenance.status().thenCombine(cluster.memberList(false), (status, list) -> {
            boolean leads = status.leader() == status.header().memberId();
            long messages = PeerTraffic.parse(metricsText.get()).values().stream()
                    .mapToLong(PeerTraffic::successes)
                    .sum();
            Instant since = leaderSince(status);
            return Page.ok(
                    JSON,
                    "{\"name\":" + Json.quote(nameOf(list.members(), status)) + ",\"id\":\""
                            + Long.toHexString(status.header().memberId()) + "\",\"state\":\""
                            + (leads ? "StateLeader" : "StateFollower") + "\",\"startTime\":\"" + started
                            + "\",\"leaderInfo\":{\"leader\":\"" + Long.toHexString(status.leader())
                            + "\",\"uptime\":\"" + uptime(since) + "\",\"startTime\":\"" + since
                            + "\"},\"recvAppendRequestCnt\":" + (leads ? 0 : messages)
                            + ",\"sendAppendRequestCnt\":" + (leads ? messages : 0) + "}");
        });
    }

    private static String nameOf(List<Member> members, StatusResponse status) {
        return members.stream()
                .filter(member -> member.id() == status.header().memberId())
                .map(Member::name)
                .findFirst()
                .orElse("");
    }

    /**
     * Returns the time since which the leader is known: the start of the member, or the first request after a change.
     */
    private synchronized Instant leaderSince(StatusResponse status) {
        if (leader != 0 && leader != status.leader()) {
            leaderSince = Instant.ofEpochMilli(wallMillis.getAsLong());
        }
        leader = status.leader();
        return leaderSince;
    }

    /** Formats a duration as Go does. */
    private String uptime(Instant since) {
        Duration uptime = Duration.between(since, Instant.ofEpochMilli(wallMillis.getAsLong()));
        String hours = uptime.toHours() > 0 ? uptime.toHours() + "h" : "";
        String minutes = uptime.toMinutes() > 0 ? uptime.toMinutesPart() + "m" : "";
        return hours + minutes + uptime.toSecondsPart() + String.format(Locale.ROOT, ".%03ds", uptime.toMillisPart());
    }

    CompletableFuture<Page> leader(HttpRequest request) {
        return maintenance.status().thenApply(status -> {
            long self = status.header().memberId();
            if (status.leader() != self) {
                return ErrorPages.message(FORBIDDEN, "not current leader");
            }
            SortedMap<String, PeerTraffic> followers = PeerTraffic.parse(metricsText.get());
            String json = followers.entrySet().stream()
                    .map(follower -> "\"" + follower.getKey() + "\":"
                            + follower.getValue().json())
                    .collect(Collectors.joining(",", "{", "}"));
            return Page.ok(JSON, "{\"leader\":\"" + Long.toHexString(self) + "\",\"followers\":" + json + "}");
        });
    }
}
