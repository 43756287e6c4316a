/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.security.PemTls;
import dev.quorate.tests.harness.Program;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.util.Environment;

/** Runs applications that lack some of the server's libraries. {@code dev/release/outside} tries other versions. */
@Tag("slow")
class HostLibrariesTest {
    @TempDir
    Path folder;

    /** Runs the README's program on each URL. */
    static final class Greeter {
        private Greeter() {}

        public static void main(String[] urls) throws InterruptedException {
            for (String url : urls) {
                try (Quorate store = Quorate.open(url);
                        Hold lock = store.lock("greeter")) {
                    store.txn()
                            .when(lock.guard())
                            .then(Txn.put("greeting", "hello"))
                            .commit();
                    System.out.println(store.get("greeting").orElseThrow().text());
                } catch (RuntimeException e) {
                    System.out.println(e.getMessage());
                }
            }
        }
    }

    /** Generates a certificate, and verifies its signature. */
    static final class Signer {
        private Signer() {}

        public static void main(String[] arguments) throws IOException, GeneralSecurityException {
            String file = new PemTls()
                    .selfSigned(Path.of("tls"), List.of("localhost"), 1, 0)
                    .certFile();
            try (InputStream in = Files.newInputStream(Path.of(file))) {
                Certificate certificate =
                        CertificateFactory.getInstance("X.509").generateCertificate(in);
                certificate.verify(certificate.getPublicKey());
            }
        }
    }

    /** The class path begins with the test's folder, and has neither a logging provider nor bcpkix and bcutil. */
    private Program run(Class<?> main, String... arguments) throws IOException, InterruptedException {
        String path = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.matches(".*(logback|bcpkix|bcutil|quorate-dist|dist.target).*"))
                .collect(Collectors.joining(File.pathSeparator, folder + File.pathSeparator, ""));
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-cp", path, main.getName()));
        command.addAll(List.of(arguments));
        return Program.run(command);
    }

    /** On a busy machine, the member rightly warns of delays. */
    private static Stream<String> errorLines(Program result) {
        String delay = "Quorate: WARN .*(took too long|slow|extended leases|progress|stall|has waited).*";
        return result.err().lines().filter(line -> !line.matches(delay));
    }

    @Test
    void printsOnlyTheGreeting() throws IOException, InterruptedException {
        Program result = run(Greeter.class, "mem:");

        assertThat(result.exitCode()).isZero();
        assertThat(result.out().lines()).containsExactly("hello");
        assertThat(errorLines(result)).isEmpty();
    }

    @Test
    void printsWarningsToStandardErrorWithoutALoggingProvider() throws IOException, InterruptedException {
        Path settings = Files.writeString(folder.resolve("settings.yml"), "storge: rocksdb\n");

        Program result = run(Greeter.class, "file:data?config-file=" + settings);

        assertThat(result.out().lines()).containsExactly("hello");
        assertThat(errorLines(result))
                .singleElement()
                .asString()
                .startsWith("Quorate: WARN ")
                .contains("storge");
    }

    @Test
    void generatesACertificateWithOneJarOfBouncyCastle() throws IOException, InterruptedException {
        Program result = run(Signer.class);

        assertThat(result.exitCode()).as(result.err()).isZero();
    }

    /** A file that is no library causes the same error as a directory with noexec, and needs no root. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void namesTheRemedyEachTimeThatRocksDbCannotLoadItsLibrary() throws IOException, InterruptedException {
        Files.writeString(folder.resolve(Environment.getJniLibraryFileName("rocksdb")), "no library");

        Program result = run(Greeter.class, "file:one?storage=rocksdb", "file:two?storage=rocksdb");

        assertThat(result.out().lines().filter(line -> line.contains("ROCKSDB_SHAREDLIB_DIR")))
                .as(result.toString())
                .hasSize(2);
    }
}
