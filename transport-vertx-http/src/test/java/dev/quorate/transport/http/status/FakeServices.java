/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.status;

import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.DowngradeInfo;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.api.problem.MemberReport;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Services of a member. Tests set its health. */
public final class FakeServices implements Health {
    final Map<String, String> failures = new HashMap<>();
    final List<String> checks = new ArrayList<>();
    List<String> stalled = List.of();
    String reason = "";
    String storageVersion = "3.7.0";
    long leader = 0xabcL;
    boolean serializable;
    CompletableFuture<List<MemberReport>> memberReports = new CompletableFuture<>();
    Set<String> excludedAlarms = Set.of();

    /** Returns services that support only health and status. */
    public Services services() {
        Maintenance maintenance = only(Maintenance.class, "status", CompletableFuture.completedFuture(status()));
        return (Services) Proxy.newProxyInstance(
                Services.class.getClassLoader(), new Class<?>[] {Services.class}, (proxy, method, arguments) -> {
                    return switch (method.getName()) {
                        case "as" -> proxy;
                        case "memory" -> MemoryBudget.ofJvm();
                        case "health" -> this;
                        case "problems" -> problems();
                        case "memberReports" -> memberReports;
                        case "maintenance" -> maintenance;
                        default -> throw new UnsupportedOperationException(method.getName());
                    };
                });
    }

    private static <T> T only(Class<T> port, String name, Object answer) {
        return port.cast(
                Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, (proxy, method, arguments) -> {
                    if (method.getName().equals(name)) {
                        return answer;
                    }
                    throw new UnsupportedOperationException(method.getName());
                }));
    }

    private StatusResponse status() {
        return new StatusResponse(
                new ResponseHeader(1, 0xabcL, 7, 2),
                "3.7.1",
                1,
                1,
                1,
                leader,
                9,
                2,
                8,
                List.of(),
                false,
                "3.7.0",
                new DowngradeInfo(false, ""));
    }

    @Override
    public CompletableFuture<Check> check(String name) {
        checks.add(name);
        return CompletableFuture.completedFuture(new Check(name, failures.getOrDefault(name, "")));
    }

    @Override
    public CompletableFuture<String> health(boolean local, Set<String> excluded) {
        serializable = local;
        excludedAlarms = excluded;
        return CompletableFuture.completedFuture(reason);
    }

    @Override
    public List<String> stalledWorkers() {
        return stalled;
    }

    @Override
    public boolean hasLeader() {
        return true;
    }

    @Override
    public boolean isLearner() {
        return false;
    }

    @Override
    public Runnable whenLeaderLost(Runnable then) {
        return () -> {};
    }

    @Override
    public String clusterVersion() {
        return "3.7.0";
    }

    @Override
    public String storageVersion() {
        return storageVersion;
    }
}
