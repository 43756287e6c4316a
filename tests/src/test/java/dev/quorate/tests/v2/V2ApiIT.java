/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends the same requests to real etcd 3.4 and to Quorate, and compares status, headers and body. */
class V2ApiIT {
    private static final int RANDOM_REQUESTS = Integer.getInteger("quorate.requests", 200);

    @TempDir
    static Path work;

    private static V2Server real;
    private static V2Server quorate;

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        real = V2Server.start(TestPrograms.oldEtcdProgramOrSkip("etcd"), work.resolve("real"));
        quorate = V2Server.start(TestPrograms.quorate(), work.resolve("quorate"), "--cors=*"); // as in etcd
    }

    @AfterAll
    static void stop() {
        if (real != null) {
            real.close();
        }
        if (quorate != null) {
            quorate.close();
        }
    }

    @Test
    void respondsLikeRealEtcd() throws IOException, InterruptedException {
        List<String> lines = lines("requests.txt");
        assertThat(differences(lines)).isEmpty();
        assertThat(lines).hasSizeGreaterThan(230);
        assertThat(differences(unescapedCharacters())).isEmpty();
        long seed = TestSeed.VALUE;
        assertThat(differences(new RandomRequests(seed).next(RANDOM_REQUESTS)))
                .as("-Dquorate.seed=%d", seed)
                .isEmpty();
        // At the end, because changes of users and roles advance the index of etcd.
        assertThat(differences(lines("auth-requests.txt"))).isEmpty();
    }

    /** Returns writes with each character that needs an escape, in the path, the query and the body. */
    private static List<String> unescapedCharacters() {
        List<String> characters = new ArrayList<>(List.of("\\xc3\\xa0", "\\xe2\\x82\\xac", "\\x85", "\\xa0", "\\xff"));
        "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~".chars().forEach(c -> characters.add(Character.toString(c)));
        List<String> lines = new ArrayList<>();
        for (String c : characters) {
            lines.add("RAW PUT /v2/keys/chars/p" + lines.size() + c + "z value=1");
            lines.add("RAW PUT /v2/keys/chars/q?value=y" + c + "z");
            lines.add("RAW DELETE /v2/keys/chars/q?prevValue=n" + c + "z");
            if (!c.equals(";")) { // only Quorate accepts it in a body
                lines.add("RAW PUT /v2/keys/chars/b value=y" + c + "z");
            }
        }
        lines.add("GET /v2/keys/chars?recursive=true");
        lines.add("DELETE /v2/keys/chars?recursive=true");
        return lines;
    }

    private static List<String> lines(String file) throws IOException {
        try (InputStream in = Objects.requireNonNull(V2ApiIT.class.getResourceAsStream(file))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .toList();
        }
    }

    private static List<String> differences(List<String> lines) throws IOException, InterruptedException {
        List<String> differences = new ArrayList<>();
        for (String line : lines) {
            if (line.equals("MARK")) {
                real.mark();
                quorate.mark();
                continue;
            }
            if (line.startsWith("USER ")) {
                real.logIn(line.substring(5));
                quorate.logIn(line.substring(5));
                continue;
            }
            CompletableFuture<V2Server.Answer> expected = real.send(line);
            V2Server.Answer actual = quorate.send(line).join();
            if (line.startsWith("GET /v2/stats/")
                    ? !sameFields(actual, expected.join())
                    : !actual.equals(expected.join())) {
                differences.add(line + "\n  etcd    " + expected.join() + "\n  quorate " + actual);
            }
        }
        return differences;
    }

    /** Statistics contain times and numbers of internal messages. */
    private static boolean sameFields(V2Server.Answer actual, V2Server.Answer expected) {
        return actual.status() == expected.status() && actual.headers().equals(expected.headers());
    }
}
