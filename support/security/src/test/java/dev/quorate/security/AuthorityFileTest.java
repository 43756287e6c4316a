/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.quorate.api.security.AuthorityFile;
import dev.quorate.api.security.PemFiles;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A handshake succeeds exactly if the last whole file trusts the certificate. */
class AuthorityFileTest {
    private static final int STEPS = 60;
    private static final int FILE_CHARS = 4096;

    @TempDir
    Path folder;

    private final List<TestAuthority> authorities = new ArrayList<>();
    private final List<String> pems = new ArrayList<>();
    private final List<String> log = new ArrayList<>();
    private String content = "";

    @BeforeEach
    void createAuthorities() throws IOException {
        for (int i = 0; i < 3; i++) {
            authorities.add(TestAuthority.create(folder, "a" + i));
            pems.add(
                    Files.readString(authorities.get(i).write("a" + i + ".crt")).replace("\r", ""));
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private AuthorityFile open(String first, boolean regular) throws IOException {
        content = first;
        return new AuthorityFile(
                "ca.crt",
                regular,
                () -> bytes(content),
                text -> log.add("WARN " + text),
                text -> log.add("INFO " + text));
    }

    private static String names(AuthorityFile file) {
        return file.read().stream()
                .map(each -> each.getSubjectX500Principal().getName().substring(3))
                .collect(Collectors.joining(" "));
    }

    private String der(int number) throws IOException {
        return new String(
                PemFiles.encodedCertificates("ca", bytes(pems.get(number)))
                        .get(0)
                        .toArray(),
                StandardCharsets.ISO_8859_1);
    }

    @Test
    void keepsThePreviousAuthoritiesWhereverACertificateIsCut() throws IOException {
        for (List<String> parts : List.of(List.of(pems.get(1), pems.get(2)), List.of(der(1), der(2)))) {
            String whole = parts.get(0) + parts.get(1);
            for (int length = 0; length <= whole.length(); length++) {
                AuthorityFile file = open(pems.get(0), true);
                content = whole.substring(0, length);
                String ended = content.endsWith("-----") ? content + "\n" : content; // the last line feed is optional
                boolean first = ended.equals(parts.get(0));
                boolean both = ended.equals(whole);
                assertThat(names(file)).as("%d bytes", length).isEqualTo(both ? "a1 a2" : first ? "a1" : "a0");
            }
        }
    }

    @Test
    void keepsThePreviousAuthoritiesIfAnyWouldBeSkipped() throws IOException {
        String second = pems.get(2);
        for (String damaged : List.of(
                pems.get(1).strip() + second,
                pems.get(1) + second.replace("CERTIFICATE", "TRUSTED CERTIFICATE"),
                pems.get(1) + second.substring(100),
                pems.get(1).substring(0, 100) + "\n" + second,
                pems.get(1) + second.replace("MII", "M?I"),
                pems.get(1) + second.replace("MII", "AAA"),
                pems.get(1) + "\0".repeat(second.length()),
                new String(second.getBytes(StandardCharsets.UTF_16), StandardCharsets.ISO_8859_1))) {
            AuthorityFile file = open(pems.get(0), true);
            content = damaged;
            assertThat(names(file)).as(damaged).isEqualTo("a0");
        }
        assertThat(log)
                .hasSize(8)
                .anyMatch(line -> line.contains("a line break is missing"))
                .filteredOn(line -> line.contains("as UTF-8"))
                .hasSize(2);
    }

    @Test
    void readsFilesAsPeopleSaveThem() throws IOException {
        String both = pems.get(1) + pems.get(2);
        for (String saved : List.of(
                both.replace("\n", "\r\n"),
                both.replace('\n', '\r'),
                "\u00ef\u00bb\u00bf" + both,
                both.strip(),
                both.indent(4),
                "subject=CN = a1\n---\n" + both + "---\n",
                pems.get(0).replaceAll("(?m)^", "# ") + both,
                both
                        + Files.readString(authorities
                                .get(0)
                                .issue("any", CertificateSpec.named("any"))
                                .key()))) {
            AuthorityFile file = open(pems.get(0), true);
            content = saved;
            assertThat(names(file)).as(saved).isEqualTo("a1 a2");
        }
        assertThat(log).noneMatch(line -> line.startsWith("WARN"));
    }

    @Test
    void warnsOnceAndLogsTheRecovery() throws IOException {
        AuthorityFile file = open(pems.get(0), true);
        file.read();
        assertThat(log).isEmpty();
        for (int length : List.of(100, 100, 200)) {
            content = pems.get(0) + pems.get(1).substring(0, length);
            file.read();
        }
        assertThat(log).singleElement().asString().contains("WARN", "ca.crt", "incomplete", "replace it");
        content = pems.get(0);
        file.read();
        file.read();
        assertThat(log).hasSize(2).last().asString().contains("INFO", "ca.crt");
    }

    @Test
    void startsWithTheCompleteCertificatesOfADamagedFile() throws IOException {
        assertThat(names(open("", true))).isEmpty();
        AuthorityFile file = open(pems.get(0) + pems.get(1).substring(0, 100), true);
        assertThat(names(file)).isEqualTo("a0");
        assertThat(log).hasSize(2).allMatch(line -> line.startsWith("WARN"));

        content += "\n" + pems.get(2);
        assertThat(names(file)).isEqualTo("a0");
        assertThat(log).as("a change that has no effect is reported").hasSize(3);
    }

    @Test
    void namesAnEmptyFileAsEmpty() throws IOException {
        AuthorityFile file = open("", true);

        assertThat(file.read()).isEmpty();
        assertThat(file.problem()).endsWith("ca.crt: it is empty");
    }

    @Test
    void readsAPipeOnce() throws IOException {
        AuthorityFile file = open(pems.get(0), false);
        content = "";
        assertThat(names(file)).isEqualTo("a0");
        assertThat(log).isEmpty();
    }

    private Tls load(PemTls provider, int issuer, Path trusted) throws IOException {
        TestCertificate own = authorities
                .get(issuer)
                .issue("own" + issuer, CertificateSpec.named("own").names("localhost"));
        return provider.load(TlsSettings.of(
                new TlsFiles(own.cert().toString(), own.key().toString(), "", "", trusted.toString(), "")));
    }

    @Test
    void portsShareTheLastWholeFileButEachStartNeedsOne() throws IOException {
        PemTls provider = new PemTls();
        Path file = Files.writeString(folder.resolve("ca.crt"), pems.get(0));
        Tls busy = load(provider, 0, file);
        Tls idle = load(provider, 0, file);
        Files.writeString(file, pems.get(1) + pems.get(2));
        assertThat(busy.server().trust().getAcceptedIssuers()).hasSize(2);
        Files.delete(file);
        assertThat(idle.server().trust().getAcceptedIssuers()).hasSize(2);
        assertThatIOException().isThrownBy(() -> load(provider, 0, file)).withMessageContaining("no such file");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    @Tag("slow")
    void handshakesFollowTheLastWholeFile() throws IOException {
        long seed = TestSeed.VALUE;
        Random random = new Random(seed);
        Path all = Files.writeString(folder.resolve("all.crt"), String.join("", pems));
        List<Tls> others = List.of(load(new PemTls(), 0, all), load(new PemTls(), 1, all), load(new PemTls(), 2, all));
        Path file = Files.createSymbolicLink(folder.resolve("ca.crt"), Path.of("..data", "ca.crt"));
        Path volume = swap(pems.get(0));
        Tls member = load(new PemTls(), 0, file);
        List<Integer> trusted = List.of(0);
        for (int step = 0; step < STEPS; step++) {
            List<Integer> chosen = new ArrayList<>(List.of(0, 1, 2));
            Collections.shuffle(chosen, random);
            chosen = chosen.subList(0, 1 + random.nextInt(3));
            String text = chosen.stream().map(pems::get).collect(Collectors.joining());
            int action = random.nextInt(9);
            switch (action) {
                case 0, 1 -> volume = swap(text);
                case 2, 3 -> rewrite(volume, text + " ".repeat(FILE_CHARS - text.length()));
                case 4 -> rewrite(volume, text.substring(0, text.length() - 2 - random.nextInt(400)));
                case 5 -> rewrite(volume, "");
                case 6 -> Files.deleteIfExists(volume.resolve("ca.crt"));
                case 7 -> {
                    Files.deleteIfExists(volume.resolve("ca.crt"));
                    Files.createDirectory(volume.resolve("ca.crt")); // unreadable also for root
                }
                default -> Files.deleteIfExists(folder.resolve("..data"));
            }
            if (action < 2 || (action < 4 && Files.exists(file))) {
                trusted = chosen;
            }
            String where = "-Dquorate.seed=" + seed + ", step " + step;
            int other = random.nextInt(3);
            boolean served =
                    random.nextBoolean() ? connects(member, others.get(other)) : connects(others.get(other), member);
            assertThat(served).as(where).isEqualTo(trusted.contains(other));
            assertThat(member.server().trust().getAcceptedIssuers())
                    .as(where)
                    .extracting(each -> each.getSubjectX500Principal().getName())
                    .isEqualTo(trusted.stream().map(number -> "CN=a" + number).toList());
        }
    }

    /** Replaces the file as Kubernetes does, and returns its new directory. */
    private Path swap(String text) throws IOException {
        Path volume = Files.createTempDirectory(folder, "..version");
        rewrite(volume, text);
        Path link = Files.createSymbolicLink(folder.resolve("..data_tmp"), volume.getFileName());
        Files.move(link, folder.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
        return volume;
    }

    /** Writes in place, and always with the same time. */
    private static void rewrite(Path volume, String text) throws IOException {
        Path file = volume.resolve("ca.crt");
        if (Files.isDirectory(file)) {
            Files.delete(file);
        }
        Files.setLastModifiedTime(Files.writeString(file, text), FileTime.fromMillis(0));
    }

    private static boolean connects(Tls server, Tls client) throws IOException {
        try {
            CertificateTrustTest.handshake(
                    server.server().newContext(), client.client().newContext(), "127.0.0.1");
            return true;
        } catch (SSLException e) {
            return false;
        }
    }
}
