/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import dev.quorate.tests.harness.Network;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** SeaweedFS in a network namespace of its own, so that members can be cut off from it. */
final class Bucket implements AutoCloseable {
    final int number;
    final String location;
    final Map<String, String> environment;

    private final ServerProcess server;
    private final String endpoint;
    private final String credentials;

    Bucket(Network network, int number, Path folder) throws IOException, InterruptedException {
        this.number = number;
        ProcessBuilder command = new ProcessBuilder(new ArrayList<>(network.commandPrefix(number)));
        command.command().addAll(List.of(Soak.TOP.resolve("dev/test/s3-server").toString(), folder + "/files"));
        command.environment().put("S3_ADDRESS", network.host(number));
        server = ServerProcess.spawn(command, Files.createDirectories(folder), 0);
        server.awaitLine("http://");
        List<String> words = List.of(server.log().get(0).split(" "));
        endpoint = words.get(0);
        credentials = words.get(1) + ":" + words.get(2);
        location = "s3://backups/soak?region=us-east-1&endpoint=" + endpoint;
        environment = Map.of(
                "AWS_ACCESS_KEY_ID", words.get(1),
                "AWS_SECRET_ACCESS_KEY", words.get(2),
                "AWS_EC2_METADATA_DISABLED", "true");
    }

    /** Counts the objects. Retention keeps far fewer than one listing can hold. */
    OptionalLong objects() throws IOException, InterruptedException {
        Program listing =
                Program.run(List.of(("curl -fsS -m 5 --noproxy * --aws-sigv4 aws:amz:us-east-1:s3 -u " + credentials
                                + " -H x-amz-content-sha256:UNSIGNED-PAYLOAD " + endpoint + "/backups?list-type=2")
                        .split(" ")));
        if (listing.out().contains("<IsTruncated>true")) {
            throw new AssertionError("resources level off: the bucket has over 1,000 objects");
        }
        return listing.exitCode() == 0
                ? OptionalLong.of(Pattern.compile("<Key>")
                        .matcher(listing.out())
                        .results()
                        .count())
                : OptionalLong.empty();
    }

    @Override
    public void close() {
        server.close();
    }
}
