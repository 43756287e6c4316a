/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.config.Flags;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.StoreConversion;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Starts on directories of etcd 3.5.16, whose member rows differ from their logs ({@code datadirs/README.md}). */
class OutdatedMembersIT {
    private static final String HOST = "http://127.35.16.1:";

    @TempDir
    Path work;

    @ParameterizedTest
    @CsvSource({"log,32500,bbolt", "snapshot,32510,bbolt", "snapshot,32510,h2"})
    void hasTheMembersOfTheLog(String fixture, int port, String engine) throws IOException, InterruptedException {
        Path data = unpack(fixture);
        if (!engine.equals("bbolt")) {
            StoreConversion.run(data, engine, bytes -> {});
        }
        for (int start = 0; start < 2; start++) {
            try (EmbeddedMember member = on(data, engine).launch()) {
                assertThat(members(member))
                        .containsExactlyInAnyOrder(
                                voter("m0", port, port + 5),
                                voter("m1", port + 1, port + 6),
                                voter("m2", port + 2, port + 7, port + 9));
            }
        }
    }

    @Test
    void hasTheVotersOfTheLogWithoutTheSnapshotFile() throws IOException, InterruptedException {
        Path data = unpack("snapshot");
        Files.writeString(data.resolve("member/snap/0000000000000002-0000000000000016.snap"), "damaged");

        try (EmbeddedMember member = on(data, "bbolt").launch()) {
            assertThat(members(member)).hasSize(3).noneMatch(Member::learner);
        }
    }

    @ParameterizedTest
    @CsvSource({"former-member,false", "former-member,true", "log,true", "snapshot,true"})
    void servesAloneWithoutFormerMembers(String fixture, boolean forceNew) throws IOException, InterruptedException {
        try (EmbeddedMember member = on(unpack(fixture), "bbolt")
                .configure(config -> config.with(Flags.FORCE_NEW_CLUSTER, forceNew))
                .launch()) {
            if (!forceNew) {
                assertThat(members(member)).hasSize(1);
            }
            Conditions.await("readiness", member.ready()::isDone);
            member.kv().put(PutRequest.of(Bytes.utf8("k"), Bytes.utf8("new"))).join();
            assertThat(members(member)).extracting(Member::name).containsExactly("m0");
        }
    }

    private static EmbeddedMember.Builder on(Path data, String engine) {
        return EmbeddedMember.on(data)
                .name("m0")
                .storage(engine)
                .listenPeerUrls(List.of(ServerCommand.url(Ports.next())));
    }

    /** Returns the members without their ids. */
    private static List<Member> members(EmbeddedMember member) {
        return member.cluster().memberList(false).join().members().stream()
                .map(one -> new Member(0, one.name(), one.peerUrls(), one.clientUrls(), one.learner()))
                .toList();
    }

    private static Member voter(String name, int clientPort, int... peerPorts) {
        List<String> peerUrls =
                IntStream.of(peerPorts).mapToObj(port -> HOST + port).toList();
        return new Member(0, name, peerUrls, List.of(HOST + clientPort), false);
    }

    private Path unpack(String fixture) throws IOException, InterruptedException {
        String file = "/dev/quorate/tests/datadirs/etcd-3.5.16-" + fixture + ".tar.gz";
        Path packed = work.resolve("packed");
        try (InputStream content = Objects.requireNonNull(OutdatedMembersIT.class.getResourceAsStream(file), file)) {
            Files.copy(content, packed);
        }
        Program tar = Program.run(List.of("tar", "-xzf", packed.toString(), "-C", work.toString()));
        assertThat(tar.exitCode()).as(tar.err()).isZero();
        return work.resolve("data");
    }
}
