/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Stages faults of clients and differences between members, and expects {@code doctor} to name them. */
@Tag("slow")
@Timeout(300)
class DoctorClientsTest extends EmbeddedNodes {
    private static final Caller CLIENT = Caller.client("", "", "192.0.2.7:4711");

    private static EmbeddedMember inMemory(Map<String, String> settings) {
        return EmbeddedMember.inMemory()
                .name("m1")
                .listen("http://127.0.0.1:0")
                .settings(settings)
                .start();
    }

    private static InProcessCtl enableAuth(String url) {
        InProcessCtl ctl = new InProcessCtl(url);
        for (String line : List.of("user add root:r", "user grant-role root root", "user add app:a", "auth enable")) {
            assertThat(ctl.run(line, "").exitCode()).isZero();
        }
        return ctl;
    }

    private static String page(String url) throws IOException {
        try (InputStream in = URI.create(url).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void showsTheUserAndTheKeyOfRejectedRequestsOnlyToRoot() throws IOException {
        String metrics = "http://127.0.0.1:" + FreePort.next();
        Node m1 = single("bcrypt-cost=4", "listen-metrics-urls=" + metrics);
        InProcessCtl ctl = enableAuth(m1.url);
        for (int i = 0; i < 10; i++) {
            assertThat(ctl.run("--user=app:a put /payroll/a b", "").err()).contains("permission denied");
            assertThat(ctl.run("--user=intruder:x get a", "").err()).contains("authentication failed");
        }
        Doctor.at(m1.url, "--user=root:r")
                .finds(
                        "[clients] m1: .*permission denied\": 10 from \"app\" at 127.0.0.1 .last: key \"/payroll/a\"",
                        "[clients] m1: .*logins have failed.*user \"intruder\"");
        String restricted = Doctor.at(m1.url, "--user=app:a").finds("[clients] .*denied", "[clients] .*logins");
        assertThat(List.of(
                        restricted,
                        page(m1.url + "/problems"),
                        page(metrics + "/problems"),
                        page(metrics + "/metrics")))
                .allSatisfy(text -> assertThat(text).contains("clients").doesNotContain("payroll", "intruder"));
    }

    @Test
    void namesLeakedWatchersUntilTheirStreamCloses() {
        try (EmbeddedMember member = inMemory(Map.of())) {
            Doctor doctor = Doctor.at(member.clientUrls().get(0));
            WatchStream stream = member.services().asStream(CLIENT).watches().open(() -> {});
            for (int i = 0; i < 10_000; i++) {
                stream.create(WatchCreateRequest.of(KeyRange.single(Bytes.utf8("/svc/" + i))));
                assertThat(stream.poll()).isNotNull();
            }
            doctor.finds("[clients] m1: clients hold 10000 watchers.* from 192.0.2.7, which watches \"/svc/0\"");
            stream.close();
            doctor.finds();
        }
    }

    @Test
    void namesLeakedLeasesInsteadOfKeysUntilTheyAreRevoked() {
        try (EmbeddedMember member = inMemory(Map.of("memory-budget-bytes", String.valueOf(32 << 20)))) {
            Doctor doctor = Doctor.at(member.clientUrls().get(0));
            Leases leases = member.services().as(CLIENT).leases();
            int count = 0;
            while (member.services().problems().stream()
                    .noneMatch(one -> one.code().equals("memory.keys"))) {
                IntStream.range(count, count + 500)
                        .mapToObj(id -> leases.grant(new LeaseGrantRequest(86_400, id + 1)))
                        .toList()
                        .forEach(CompletableFuture::join);
                count += 500;
                if (count == 5000) {
                    doctor.finds("[clients] m1: clients hold 5000 leases, of which about 5000 have no key");
                }
            }
            assertThat(doctor.finds("[memory] m1: clients hold " + count + " leases.* from 192.0.2.7"))
                    .doesNotContain("delete keys");
            for (int first = 0; first < count; first += 500) {
                IntStream.range(first, first + 500)
                        .mapToObj(id -> leases.revoke(id + 1))
                        .toList()
                        .forEach(CompletableFuture::join);
            }
            doctor.finds();
        }
    }

    @Test
    void namesRepeatedListsOfALargeRangeAndThePrefixThatFillsTheStore() {
        try (EmbeddedMember member = inMemory(Map.of("quota-backend-bytes", String.valueOf(10 << 20)))) {
            for (int i = 0; i < 33; i++) {
                member.kv()
                        .put(PutRequest.of(Bytes.utf8("/registry/pods/" + i), Bytes.wrap(new byte[256 << 10])))
                        .join();
            }
            InProcessCtl ctl = new InProcessCtl(member.clientUrls().get(0));
            Doctor doctor = Doctor.at(member.clientUrls().get(0));
            String quota = "[quota] m1: .*\"/registry/pods/\" has about 100 % of the bytes";
            doctor.finds(quota);
            for (int i = 0; i < 10; i++) {
                assertThat(ctl.run("get --prefix /registry/pods/", "").err()).isEmpty();
            }
            doctor.finds(quota, "[clients] m1: .*10 reads have listed.*KiB from \"/registry/pods/\"");
        }
    }

    @Test
    void findsDifferentPrefixQuotasUntilTheFileIsCorrected() throws IOException {
        Path rules = Files.writeString(work.resolve("rules"), "warn prefix /a/ keys=9\nend\n");
        Node m1 = new Node("prefix-quota-file=" + rules);
        cluster(m1, new Node());
        Doctor.at(m1.url).finds("[settings] m1, m2: --prefix-quota-file differs");
        Files.writeString(rules, "end\n");
        Doctor.at(m1.url).finds();
    }

    @Test
    void saysThatARetentionOfZeroKeepsTheMost() throws IOException {
        Node m1 = new Node();
        cluster(m1, new Node("auto-compaction-mode=periodic", "auto-compaction-retention=5s"));
        assertThat(Doctor.at(m1.url).finds("[settings] m1, m2: --auto-compaction-retention differs: .m1=0, m2=5s"))
                .contains("0 keeps all history");
    }

    @Test
    void findsDifferentSettingsAndSharedSecretsUntilTheyAreEqual() throws IOException {
        String jwt = "jwt,sign-method=HS256,priv-key=";
        String first = jwt + Files.writeString(work.resolve("a"), "one secret");
        Node m1 = new Node("bcrypt-cost=4", "auth-token=" + first);
        Node m2 = new Node("max-txn-ops=500", "auth-token=" + jwt + Files.writeString(work.resolve("b"), "another"));
        cluster(m1, m2);
        enableAuth(m1.url);
        String differs = "[settings] m1, m2: --max-txn-ops differs: .m1=128, m2=500";
        Doctor doctor = Doctor.at(m1.url, "--user=root:r");
        doctor.finds(differs, "[settings] m2: it rejects an auth token that m1 accepts");
        Doctor.at(m1.url + "," + m2.url, "--user=root:r").finds(differs, "[settings] m.: it rejects an auth token");
        assertThat(Stream.of(m1, m2).map(node -> node.url))
                .allSatisfy(
                        url -> assertThat(page(url + "/metrics")).contains("value=\"jwt,sign-method=HS256,ttl=5m0s\""));

        m2.stop();
        m2.settings.remove("max-txn-ops");
        m2.settings.put("auth-token", first);
        m2.launch().member();
        doctor.finds();
    }
}
