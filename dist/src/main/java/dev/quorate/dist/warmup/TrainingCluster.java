/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.warmup;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** Three member processes with mutual TLS on the loopback interface. Their files are in the current directory. */
final class TrainingCluster {
    private static final Path CERTIFICATE = Path.of("cert.pem");
    private static final Path KEY = Path.of("key.pem");
    private static final String FLAGS = "--storage=rocksdb --election-timeout=5000 --client-cert-auth"
            + " --cert-file=cert.pem --key-file=key.pem --trusted-ca-file=cert.pem"
            + " --peer-cert-file=cert.pem --peer-key-file=key.pem --peer-trusted-ca-file=cert.pem";
    private static final String UNRECORDED = "-XX:TieredStopAtLevel=1 -Xmx256m";

    private final List<Process> members = new CopyOnWriteArrayList<>();
    private final List<String> clientUrls = List.of(freeUrl("https"), freeUrl("https"), freeUrl("https"));
    private final String plainUrl = freeUrl("http");

    /** Starts the members. The first gets the JVM options, and also has a client port and a peer without TLS. */
    TrainingCluster(String launcher, String options) throws IOException, GeneralSecurityException {
        writePemFiles();
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> members.forEach(
                                member -> member.destroyForcibly().onExit().join()),
                        "quorate-training-end"));
        List<String> peers = List.of(freeUrl("https"), freeUrl("https"), freeUrl("http"));
        for (int i = 0; i < peers.size(); i++) {
            List<String> command = new ArrayList<>(List.of(
                    launcher,
                    "--name=m" + i,
                    "--initial-cluster=m0=" + peers.get(0) + ",m1=" + peers.get(1) + ",m2=" + peers.get(2),
                    "--listen-peer-urls=" + peers.get(i),
                    "--initial-advertise-peer-urls=" + peers.get(i),
                    "--listen-client-urls=" + clientUrls.get(i) + (i == 0 ? "," + plainUrl : ""),
                    "--advertise-client-urls=" + clientUrls.get(i)));
            command.addAll(List.of(FLAGS.split(" ", -1)));
            ProcessBuilder builder =
                    new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(new File("m" + i + ".log"));
            builder.environment().put("QUORATE_JAVA_OPTS", i == 0 ? options : UNRECORDED);
            members.add(builder.start());
        }
    }

    private static String freeUrl(String scheme) throws IOException {
        return scheme + "://127.0.0.1:" + WarmUp.freePort();
    }

    /** Converts the key store that the script {@code train} has made with keytool, which cannot export a key. */
    private static void writePemFiles() throws IOException, GeneralSecurityException {
        char[] password = "training".toCharArray();
        KeyStore store = KeyStore.getInstance(new File("keys.p12"), password);
        writePem(CERTIFICATE, "CERTIFICATE", store.getCertificate("member").getEncoded());
        writePem(KEY, "PRIVATE KEY", store.getKey("member", password).getEncoded());
    }

    private static void writePem(Path file, String type, byte[] content) throws IOException {
        String text = Base64.getMimeEncoder().encodeToString(content);
        Files.writeString(file, "-----BEGIN " + type + "-----\n" + text + "\n-----END " + type + "-----\n");
    }

    Quorate connect(int member) {
        return client(clientUrls.get(member))
                .trust(CERTIFICATE)
                .identity(CERTIFICATE, KEY)
                .open();
    }

    /** Call this only after the first member has answered over TLS. Until then, another server may have the port. */
    Quorate connectWithoutTls() {
        return client(plainUrl).open();
    }

    private static QuorateBuilder client(String url) {
        return Quorate.builder(url).timeLimit(Duration.ofSeconds(20)).ttl(Duration.ofMinutes(1));
    }

    boolean isRunning() {
        return members.stream().allMatch(Process::isAlive);
    }

    /** Stops the first member, whose JVM then writes what it has recorded. The others exit with this process. */
    void stopFirst() throws InterruptedException, IOException {
        members.get(0).destroy();
        if (!members.get(0).waitFor(5, TimeUnit.MINUTES)) {
            throw new IOException("the recorded member has not stopped within five minutes");
        }
    }
}
