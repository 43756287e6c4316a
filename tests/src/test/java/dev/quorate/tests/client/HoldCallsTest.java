/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.GrantsRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.ReleaseRequest;
import dev.quorate.api.text.FailureText;
import dev.quorate.dist.proxy.ProxyCommands;
import dev.quorate.proxy.GrpcProxy;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The RPCs of {@code quoratepb.Holds} on a real member, and locks through a proxy, which lacks them. */
@Tag("slow")
@Timeout(120)
class HoldCallsTest {
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final LeaseGrantRequest GRANT = new LeaseGrantRequest(600, 0);
    /** A close gives its read up after this time, so a slower one proves nothing. */
    private static final long LAST_READ_NANOS = 200_000_000;

    @TempDir
    Path folder;

    private static EmbeddedMember listening() {
        return EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    }

    /** Takes locks in a namespace, of which every second one loses its key or lease just before it is closed. */
    static void assertReportsEachLoss(String url) throws InterruptedException {
        try (Quorate client = Quorate.builder(url).ttl(LONG).timeLimit(LONG).open()) {
            Quorate store = client.namespace("app/");
            int reported = 0;
            while (reported < 5) {
                Hold hold = store.lock("m");
                Bytes key = hold.guard().range().key();
                if (reported % 2 == 0) {
                    client.delete(key);
                } else {
                    // A read of the key would stay in the cache of a proxy, which a revocation does not clear.
                    long lease = Long.parseUnsignedLong(key.toUtf8().substring("app/m/".length()), 16);
                    store.services().leases().revoke(lease).join();
                }
                long began = System.nanoTime();
                Throwable thrown = catchThrowable(hold::close);
                if (thrown != null || System.nanoTime() - began < LAST_READ_NANOS) {
                    assertThat(thrown).isInstanceOf(HoldLostException.class);
                    reported++;
                }
                store.lock("m").close();
                assertThat(client.list("")).isEmpty();
            }
        }
    }

    private static double started(String url, String method) throws IOException {
        try (InputStream in = URI.create(url + "/metrics").toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith("grpc_server_started_total{") && line.contains('"' + method + '"'))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                    .sum();
        }
    }

    @Test
    void aLockInANamespaceMakesTwoCallsAndReportsEachLoss() throws Exception {
        try (EmbeddedMember member = listening()) {
            String url = member.clientUrls().get(0);
            try (Quorate store = Quorate.builder(url).ttl(LONG).timeLimit(LONG).open()) {
                for (int i = 0; i < 100; i++) {
                    store.namespace("app/").lock("m").close();
                }
            }
            assertThat(started(url, "Txn")).isEqualTo(100);
            assertThat(started(url, "Release")).isBetween(95.0, 100.0); // one that takes too long is canceled
            assertThat(started(url, "Grants")).isPositive();
            assertThat(started(url, "unary")).isLessThan(350); // a slow machine has small batches
            assertReportsEachLoss(url);
            assertThat(member.leases().leases().join().ids()).isEmpty();
        }
    }

    @Test
    void aProxyReceivesTheSeparateCalls() throws Exception {
        try (EmbeddedMember member = listening()) {
            String url = member.clientUrls().get(0);
            List<String> line = List.of("grpc-proxy", "start", "--listen-addr=127.0.0.1:0", "--endpoints=" + url);
            try (GrpcProxy proxy = (GrpcProxy) ProxyCommands.parse(line).start(cause -> {
                throw new AssertionError(cause);
            })) {
                String front = proxy.clientUrls().get(0);
                try (Quorate store =
                        Quorate.builder(front).ttl(LONG).timeLimit(LONG).open()) {
                    for (int i = 0; i < 10; i++) {
                        store.lock("m").close();
                    }
                }
                assertThat(started(front + "/proxy", "quoratepb.Holds")).isBetween(1.0, 3.0);
                assertReportsEachLoss(front);
            }
            assertThat(member.leases().leases().join().ids()).isEmpty();
        }
    }

    private static String outcome(CompletableFuture<?> call) {
        return call.handle((done, failure) -> failure == null ? "ok" : FailureText.of(EtcdException.causeOf(failure)))
                .join();
    }

    @Test
    void hasThePermissionsAndAuditLinesOfTheSeparateCalls() throws IOException {
        assertThat(audit(true))
                .containsExactlyInAnyOrderElementsOf(audit(false))
                .anyMatch(line -> line.contains("/Range") && line.contains("denied"))
                .anyMatch(line -> line.contains("/LeaseRevoke") && line.contains("denied"));
    }

    /** Grants and releases with each kind of permission, and returns the audit log without its times. */
    private List<String> audit(boolean combined) throws IOException {
        Path log = folder.resolve(combined + ".log");
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                .configure(config ->
                        config.withService(service -> service.withAuth(auth -> auth.withAuditLog(log.toString()))))
                .start()) {
            Auth auth = member.auth();
            auth.userAdd(AuthUserAddRequest.withoutPassword("root")).join();
            auth.userGrantRole("root", "root").join();
            auth.userAdd(AuthUserAddRequest.withoutPassword("ann")).join();
            auth.roleAdd("app").join();
            auth.userGrantRole("ann", "app").join();
            auth.enable().join();
            Services ann = member.as("ann");
            List<String> outcomes = new ArrayList<>();
            for (PermissionType type : List.of(PermissionType.READ, PermissionType.WRITE, PermissionType.READWRITE)) {
                Bytes key = Bytes.utf8(type.name());
                auth.roleGrantPermission("app", new Permission(type, KeyRange.single(key)))
                        .join();
                long lease = member.leases()
                        .grant(new LeaseGrantRequest(600, outcomes.size() + 1L))
                        .join()
                        .id();
                long created = member.kv()
                        .put(PutRequest.of(key, key).withLease(lease))
                        .join()
                        .header()
                        .revision();
                outcomes.add(outcome(
                        combined
                                ? HoldCalls.servedBy(ann).release(new ReleaseRequest(key, created, lease))
                                : ann.kv()
                                        .range(RangeRequest.of(key))
                                        .thenCompose(found -> ann.leases().revoke(lease))
                                        .thenCompose(_ -> ann.kv().range(RangeRequest.of(key)))));
            }
            assertThat(member.leases().leases().join().ids()).containsExactlyInAnyOrder(1L, 2L);
            for (Services caller : List.of(ann, member.services().as(Caller.client("", "", "")))) {
                outcomes.add(outcome(
                        combined
                                ? HoldCalls.servedBy(caller).grants(new GrantsRequest(600, 2))
                                : caller.leases()
                                        .grant(GRANT)
                                        .thenCombine(caller.leases().grant(GRANT), List::of)));
            }
            String denied = EtcdError.PERMISSION_DENIED.text();
            assertThat(outcomes).containsExactly(denied, denied, "ok", "ok", EtcdError.USER_EMPTY.text());
        }
        return Files.readAllLines(log).stream()
                .map(line -> line.substring(line.indexOf(',')))
                .toList();
    }

    @Test
    void eachLeaseOfABatchCountsAgainstTheQuota() throws IOException {
        Path rules = Files.writeString(folder.resolve("rules"), "reject prefix /a/ keys=1\nend\n");
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                .memoryBytes(MemoryBudget.BYTES_MIN)
                .settings(Map.of("prefix-quota-file", rules.toString()))
                .start()) {
            HoldCalls calls = HoldCalls.servedBy(member.services());
            for (long count : new long[] {Long.MIN_VALUE, 0, HoldCalls.GRANTS_MAX + 1}) {
                assertThat(outcome(calls.grants(new GrantsRequest(600, count)))).contains("from 1 to 16");
            }
            String last = "ok";
            for (int batch = 0; batch < 1000 && last.equals("ok"); batch++) {
                last = outcome(calls.grants(new GrantsRequest(600, HoldCalls.GRANTS_MAX)));
            }
            assertThat(last)
                    .contains("this user has granted at least")
                    .isEqualTo(outcome(member.leases().grant(GRANT)));
        }
    }
}
