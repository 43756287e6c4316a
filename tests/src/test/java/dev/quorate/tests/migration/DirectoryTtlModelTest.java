/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.migration.EtcdFiles.Progress;
import dev.quorate.tests.migration.V2History.Kind;
import dev.quorate.tests.migration.V2History.Step;
import dev.quorate.tests.migration.V2Tree.Change;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Migrates a random tree, lets a v2 client renew, remove and set the TTLs of directories, and ends all short TTLs. The
 * files that remain are those of the model.
 */
@Timeout(120)
@Tag("slow")
class DirectoryTtlModelTest {
    private static final long SHORT = 1000;
    private static final long LONG = 4_000_000_000L;
    private static final Map<String, String> V2 = Map.of("enable-v2", "true");

    private final Random random = TestSeed.random();
    private final V2Tree tree = new V2Tree(0);
    private final List<String> directories = new ArrayList<>();

    private long anyTtl() {
        return List.of(0L, 0L, SHORT, LONG).get(random.nextInt(4));
    }

    private List<Change> fill(String directory, int depth) {
        List<Change> changes = new ArrayList<>();
        for (int i = depth == 0 ? 20 : random.nextInt(5); i > 0; i--) {
            String path = directory + "/n" + i;
            boolean file = depth == 3 || (depth > 0 && random.nextBoolean());
            Change change = new Change("set", path, file ? "v" : null, anyTtl());
            tree.apply(change);
            changes.add(change);
            if (!file) {
                directories.add(path);
                changes.addAll(fill(path, depth + 1));
            }
        }
        return changes;
    }

    @Test
    void offline(@TempDir Path data) throws IOException, InterruptedException {
        List<Step> steps = new ArrayList<>();
        for (Change change : fill("", 0)) {
            if (change.value() != null) {
                steps.add(new Step(Kind.SET, change.path(), "v", change.ttl()));
            } else {
                steps.add(new Step(Kind.MAKE_DIRECTORY, change.path(), "", 0));
                if (change.ttl() > 0) {
                    steps.add(new Step(Kind.DIRECTORY_TTL, change.path(), "", change.ttl()));
                }
            }
        }
        V2History history = new V2History(steps);
        EtcdFiles.single().write(data, 0, history, Progress.inLog(history));
        assertThat(new CommandLines(() -> {}).run("quoratectl migrate --data-dir DIR", data))
                .startsWith("0 ");
        try (EmbeddedMember member = start(EmbeddedMember.on(data).storage("bbolt"))) {
            check(member);
        }
    }

    /** The second run finds the TTLs of the first one, some of which the source has changed since. */
    @Test
    void live() throws IOException, InterruptedException {
        try (MockSource source = new MockSource("a1");
                EmbeddedMember member = start(EmbeddedMember.inMemory())) {
            fill("", 0).forEach(source::write);
            copy(source, member);
            for (String directory : directories) {
                if (random.nextInt(3) == 0) {
                    Change change = new Change("update", directory, null, anyTtl());
                    source.write(change);
                    tree.apply(change);
                }
            }
            copy(source, member);
            check(member);
        }
    }

    @Test
    void aLiveCopyRejectsAPrefixThatSplitsADirectoryWithATtl() {
        try (MockSource source = new MockSource("a1");
                Target target = new Target()) {
            source.write(new Change("set", "/app", null, SHORT));
            source.write(new Change("set", "/app/sub/a", "v", 0));
            CopyRun split = CopyRun.start(target, source, "--prefix=/app/sub/");
            assertThat(split.stop()).isEqualTo(1);
            assertThat(split.output()).contains("--prefix /app/");
            assertThat(target.keys("")).isEmpty();
            assertThat(CopyRun.start(target, source, "--prefix=/app/").stop()).isZero();
        }
    }

    private static EmbeddedMember start(EmbeddedMember.Builder member) {
        return member.settings(V2).listen("http://127.0.0.1:0").start();
    }

    private static void copy(MockSource source, EmbeddedMember member) {
        CopyRun run = CopyRun.start(member.clientUrls().getFirst(), source.url());
        run.awaitFollowing();
        assertThat(run.stop()).as(run.output()).isZero();
    }

    private void check(EmbeddedMember member) throws IOException, InterruptedException {
        List<String> expiring =
                directories.stream().filter(path -> tree.ttl(path) > 0).toList();
        try (HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            for (int i = 0; i < expiring.size(); i++) {
                String path = expiring.get(random.nextInt(expiring.size()));
                long ttl = anyTtl();
                URI url = URI.create(member.clientUrls().getFirst() + "/v2/keys" + path
                        + "?dir=true&prevExist=true&ttl=" + (ttl == 0 ? "" : ttl));
                HttpResponse<String> response = http.send(
                        HttpRequest.newBuilder(url)
                                .PUT(HttpRequest.BodyPublishers.noBody())
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
                assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
                assertThat(response.body().replaceFirst(".*prevNode", "").contains("expiration"))
                        .as("former TTL in %s", response.body())
                        .isEqualTo(requireNonNull(tree.nodes.get(path)).ttl() > 0);
                tree.apply(new Change("update", path, null, ttl));
            }
        }
        for (long lease : member.leases().leases().join().ids()) {
            if (member.leases().timeToLive(lease, false).join().grantedTtlSeconds() < LONG) {
                member.leases().revoke(lease).join();
            }
        }
        List<String> expected = tree.files("/", "lease").keySet().stream()
                .filter(path -> tree.ttl(path) != SHORT)
                .toList();
        assertThat(files(member)).containsAll(expected);
        Conditions.await("only the files " + expected, () -> files(member).equals(expected));
    }

    private static List<String> files(EmbeddedMember member) {
        return member.kv().range(RangeRequest.of(KeyRange.prefix(Bytes.utf8("/")))).join().kvs().stream()
                .map(each -> each.key().toUtf8())
                .toList();
    }
}
