/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.api.waiting.Conditions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * SeaweedFS on loopback, with the bucket {@code backups}. It starts in about 15 seconds, so a test class shares one.
 * While it runs, this JVM has its credentials as system properties. Other processes need {@link #environment}.
 */
public final class S3Server implements AutoCloseable {
    private static final String TOOLS = "QUORATE_TEST_S3_TOOLS";

    private final Process process;
    private final String endpoint;
    private final Map<String, String> environment;

    private S3Server(Process process, String endpoint, String accessKey, String secretKey) {
        this.process = process;
        this.endpoint = endpoint;
        environment = Map.of(
                "AWS_ACCESS_KEY_ID",
                accessKey,
                "AWS_SECRET_ACCESS_KEY",
                secretKey,
                "AWS_EC2_METADATA_DISABLED",
                "true");
        System.setProperty("aws.disableEc2Metadata", "true");
        System.setProperty("aws.accessKeyId", accessKey);
        System.setProperty("aws.secretAccessKey", secretKey);
    }

    /** Starts the service, or skips the test. With the folder of an earlier run, it has that endpoint and data. */
    public static S3Server startOrSkip(Path folder) throws IOException {
        toolOrSkip("weed");
        Path launcher = Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
                .map(top -> top.resolve("dev/test/s3-server"))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow();
        Process process = new ProcessBuilder(launcher.toString(), folder.toString())
                .redirectErrorStream(true)
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "s3-server-stop"));
        String line = String.valueOf(process.inputReader(UTF_8).readLine()); // the launcher has a timeout
        if (!line.startsWith("http://")) {
            process.destroyForcibly();
            throw new IOException("SeaweedFS did not start, see " + folder.resolve("log") + ": " + line);
        }
        String[] words = line.split(" ", -1);
        return new S3Server(process, words[0], words[1], words[2]);
    }

    /** Finds {@code weed}, {@code age} or {@code age-keygen} in {@value #TOOLS} or on the PATH, or skips the test. */
    public static Path toolOrSkip(String name) {
        Optional<Path> found = Stream.of(TOOLS, "PATH")
                .flatMap(variable ->
                        Stream.of(System.getenv().getOrDefault(variable, "").split(File.pathSeparator, -1)))
                .filter(folder -> !folder.isEmpty())
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .findFirst();
        Assumptions.assumeTrue(found.isPresent(), name + " is neither in " + TOOLS + " nor on the PATH");
        return found.orElseThrow();
    }

    /** Returns the address of the service, as {@code http://127.0.0.1:PORT}. */
    public String endpoint() {
        return endpoint;
    }

    /** Returns the URL of a prefix in the bucket, with the endpoint. */
    public String url(String prefix) {
        return "s3://backups/" + prefix + "?endpoint=" + endpoint;
    }

    /** Returns the environment variables that give a process the credentials, and keep it from asking elsewhere. */
    public Map<String, String> environment() {
        return environment;
    }

    /** Stores a file unchanged as an object, without Quorate's client. */
    public void upload(Path file, String key) throws IOException, InterruptedException {
        Process curl = Conditions.killedAfterLimit(new ProcessBuilder(
                        "curl",
                        "-fsS",
                        "--noproxy",
                        "*",
                        "--aws-sigv4",
                        "aws:amz:us-east-1:s3",
                        "-u",
                        environment.get("AWS_ACCESS_KEY_ID") + ":" + environment.get("AWS_SECRET_ACCESS_KEY"),
                        "-H",
                        "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                        "-T",
                        file.toString(),
                        endpoint + "/backups/" + key)
                .redirectErrorStream(true)
                .start());
        String output = new String(curl.getInputStream().readAllBytes(), UTF_8);
        if (curl.waitFor() != 0) {
            throw new IOException("cannot upload " + key + ": " + output);
        }
    }

    @Override
    public void close() {
        process.destroy();
        Conditions.await("the end of SeaweedFS", () -> !process.isAlive());
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
    }
}
