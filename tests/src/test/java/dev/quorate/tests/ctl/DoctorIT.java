/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code doctor} against processes of Quorate and of real etcd. */
@Timeout(300)
@Tag("extended")
class DoctorIT {
    @TempDir
    Path work;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void changesNothingAndReportsOnTheOthersWhileAMemberIsSuspended(boolean etcd) throws Exception {
        Path program = etcd ? TestPrograms.etcdProgramOrSkip("etcd") : TestPrograms.quorate();
        try (ClusterProcess cluster =
                ClusterProcess.onLoopback(work, List.of(program, program, program), "--unsafe-no-fsync")) {
            Member first = cluster.member(0);
            cluster.makeLeader(first);
            ClusterProcess.retryUntilSuccess(() -> first.etcdctl("put", "a", "b"));
            Doctor doctor = Doctor.at(first.endpoint());
            assertThat(doctor.settlesOn())
                    .doesNotContain("[hashes]", "[lag]", "[quorum]", "[disk]", "[stall]", "[members]");

            long revision = status(first, "Revision");
            assertThat(doctor.entriesOfARun(() -> status(first, "RaftIndex"))).isZero();
            assertThat(status(first, "Revision")).isEqualTo(revision);

            cluster.member(2).process().signal("STOP");
            Doctor past = Doctor.at(cluster.member(2).endpoint() + "," + first.endpoint());
            Conditions.retry(
                    "a full report on the others",
                    () -> past.finds("[members] infra2: .*no answer within --command-timeout"),
                    out -> out.contains("not checked [backup] infra0, infra1: it reports no")
                            && !out.contains("[hashes]"));
        }
    }

    private static long status(Member member, String field) throws IOException, InterruptedException {
        String status = member.etcdctl("endpoint", "status", "-w", "fields").out();
        return status.lines()
                .filter(line -> line.startsWith('"' + field + '"'))
                .map(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void findsDifferentVersionsAndAnAlarmOfEtcd() throws Exception {
        List<Path> programs = List.of(TestPrograms.etcdOrSkip("3.6"), TestPrograms.etcdOrSkip("3.5"));
        try (ClusterProcess cluster =
                ClusterProcess.onLoopback(work, programs, "--unsafe-no-fsync", "--quota-backend-bytes=1000")) {
            cluster.member(1).etcdctl("put", "a", "b");
            Conditions.retry(
                    "the alarm",
                    () -> Doctor.at(cluster.member(0).endpoint()).run(60).out(),
                    out -> out.matches(
                                    "(?s).*problem \\[alarms] [^:]*infra1: the alarm NOSPACE refuses writes, since the store takes.*")
                            && out.contains("problem [versions] infra0, infra1: the versions differ: {infra0=3.6."));
        }
    }

    @Test
    void findsTheCertificatesOfEtcdInTheHandshake() throws Exception {
        TestAuthority authority =
                TestAuthority.create(work, DoctorTest.certificate("ca", 20).purposes());
        TestCertificate certificate = authority.issue("server", DoctorTest.certificate("server", 10));
        int port = Ports.next();
        String url = "https://127.0.0.1:" + port;
        ServerCommand command =
                ServerCommand.of(TestPrograms.etcdProgramOrSkip("etcd"), work).clients(url, port);
        try (ServerProcess server = command.flags(
                        "--unsafe-no-fsync", "--cert-file=" + certificate.cert(), "--key-file=" + certificate.key())
                .start()) {
            Doctor.at(server.endpoint(), "--cacert=" + authority.write("ca.crt"))
                    .finds(
                            "[certificates] default: the certificate CN=server expires at",
                            "[certificates] default: the certificate CN=ca expires at");
        }
    }

    @Test
    void checksCertificatesThatComeFromPipes() throws Exception {
        TestAuthority authority =
                TestAuthority.create(work, DoctorTest.certificate("ca", 20).purposes());
        String ca = authority.write("ca.crt").toString();
        TestCertificate own = authority.issue("own", DoctorTest.certificate("own", 100));
        TestCertificate client = authority.issue("client", DoctorTest.certificate("client", 10));
        int port = Ports.next();
        ServerCommand command =
                ServerCommand.of(TestPrograms.quorate(), work).clients("https://127.0.0.1:" + port, port);
        try (ServerProcess server = command.flags(
                        "--cert-file=" + own.cert(), "--key-file=" + own.key(), "--trusted-ca-file=" + ca)
                .start()) {
            String line = "exec \"$0\" doctor --command-timeout=60s --endpoints \"$1\""
                    + " --cacert <(cat \"$2\") --cert <(cat \"$3\") --key <(cat \"$4\")";
            Path program = TestPrograms.quorate().resolveSibling("../bin/quoratectl");

            Program doctor = Program.run(
                    Stream.of("bash", "-c", line, program, server.endpoint(), ca, client.cert(), client.key())
                            .map(Object::toString)
                            .toList(),
                    Map.of());

            Doctor.assertHas(
                    doctor,
                    "[certificates] default: the certificate CN=ca in ",
                    "[certificates] --cert: the certificate CN=client expires at",
                    "[certificates] --cert: the certificate CN=ca expires at");
        }
    }
}
