/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What must hold once the faults have ended. The clients keep writing meanwhile. */
final class CalmChecks {
    private static final Pattern GAP_ERROR = Pattern.compile("lacks the entry (\\d+)\\. .*?, of (\\S+Z)\\.");

    private final Cluster cluster;
    private final History history;

    CalmChecks(Cluster cluster, History history) {
        this.cluster = cluster;
        this.history = history;
    }

    void run() throws IOException, InterruptedException {
        long start = System.nanoTime();
        cluster.voters.forEach(member -> cluster.revision(List.of(member)));
        long revision = cluster.revision(cluster.voters);
        Cluster.retry("progress of all clients", () -> history.stalledClients(start, revision), List::isEmpty);
        Cluster.retry("comparable hashes", () -> hashOfAll(cluster.revision(cluster.voters)), Optional::isPresent);
        for (Bucket bucket : cluster.bucket().stream().toList()) {
            Cluster.retry("the restore of revision " + revision, () -> restore(bucket, revision), String::isEmpty);
            requireReportedGaps(bucket);
        }
        if (!cluster.scenario.postgres) {
            Cluster.retry("a diagnosis that the faults explain", this::unexplainedProblems, List::isEmpty);
        } else { // all compactions of the storm may have failed, or have named skipped revisions
            double from = history.seconds();
            Cluster.retry("a compaction", this::compact, done -> done.exitCode() == 0);
            history.mark(Operator.COMPACTION, from);
        }
    }

    private Program compact() throws IOException, InterruptedException {
        long revision = cluster.revision(cluster.voters);
        history.note(Operator.COMPACTION_REQUEST, revision);
        return cluster.etcdctl(cluster.voters, "compact " + revision);
    }

    /** Hashes are comparable only if they have the same revisions. */
    private record Hash(long compactRevision, long value) {}

    /** Returns the hash on which all members agree, or empty if a compaction has come in between. */
    private Optional<Hash> hashOfAll(long revision) throws IOException, InterruptedException {
        Program result = cluster.etcdctl(cluster.voters, "endpoint hashkv -w json --rev=" + revision);
        if (result.exitCode() != 0) {
            return Optional.empty();
        }
        Set<Hash> hashes = new HashSet<>();
        for (JsonElement member : JsonParser.parseString(result.out()).getAsJsonArray()) {
            JsonObject hash = member.getAsJsonObject().getAsJsonObject("HashKV");
            hashes.add(new Hash(number(hash, "compact_revision"), number(hash, "hash")));
        }
        if (hashes.stream().map(Hash::compactRevision).distinct().count() > 1) {
            return Optional.empty();
        } else if (hashes.size() > 1) {
            throw new AssertionError("the members have equal hashes: " + result.out());
        }
        return hashes.stream().findFirst();
    }

    private static long number(JsonObject object, String name) {
        return object.has(name) ? object.get(name).getAsLong() : 0;
    }

    /** Restores the latest state, and lets real etcdutl hash it. Returns why that must be repeated, or nothing. */
    private String restore(Bucket bucket, long revision) throws IOException, InterruptedException {
        Path file = cluster.work.resolve("restored.db");
        Files.deleteIfExists(file);
        Program fetch = cluster.quoratectl("backup", "fetch", bucket.location, file.toString());
        if (fetch.exitCode() != 0 && awaitsFullBackup(fetch.err())) {
            return fetch.toString();
        } else if (fetch.exitCode() != 0) {
            throw new AssertionError("the bucket restores the current state: " + fetch);
        }
        Program hashed = Program.run(
                List.of(TestPrograms.etcdProgramOrSkip("etcdutl").toString(), "hashkv", file.toString(), "-w", "json"));
        assertThat(hashed.exitCode())
                .as("etcdutl on the restored file: " + hashed)
                .isZero();
        JsonObject json = JsonParser.parseString(hashed.out()).getAsJsonObject();
        Hash restored = new Hash(number(json, "compactRevision"), number(json, "hash"));
        long reached = number(json, "hashRevision");
        Hash live = hashOfAll(reached).orElse(null);
        if (live == null || live.compactRevision() != restored.compactRevision()) {
            return "the members have " + live + ", and the bucket has " + json;
        } else if (!live.equals(restored)) {
            throw new AssertionError("the bucket restores the current state: it has " + json + ", not " + live);
        }
        return reached < revision ? "the bucket ends at revision " + reached : "";
    }

    /** A restore may fail until the first full backup, and between a reported gap and the next one. */
    private boolean awaitsFullBackup(String error) throws IOException {
        return cluster.logged("saved a backup").size() < 2
                || gapWarnings().stream().anyMatch(warning -> warning.explains(error));
    }

    /** A leader's warning that the entries from an index up to the next full backup cannot be restored. */
    record GapWarning(long index, Instant time) {
        static GapWarning parse(String line) {
            JsonObject json = JsonParser.parseString(line).getAsJsonObject();
            return new GapWarning(
                    json.get("index").getAsLong(), Instant.parse(json.get("ts").getAsString()));
        }

        boolean covers(JsonObject before, JsonObject after) {
            return covers(
                    number(before, "lastIndex"), before.get("lastTime").getAsString(), number(after, "firstIndex"));
        }

        /** Returns whether a restore has failed at the gap that this warning reports. */
        boolean explains(String error) {
            Matcher gap = GAP_ERROR.matcher(error);
            if (!gap.find()) {
                return false;
            }
            long missing = Long.parseLong(gap.group(1));
            return covers(missing - 1, gap.group(2), missing);
        }

        /** An upload that was in flight during the warning may have stored the first of these entries after all. */
        private boolean covers(long lastIndex, String lastTime, long nextIndex) {
            return index <= nextIndex && (index > lastIndex || time.isAfter(Instant.parse(lastTime)));
        }
    }

    private List<GapWarning> gapWarnings() throws IOException {
        return cluster.logged("no longer has entries that are not archived").stream()
                .map(GapWarning::parse)
                .toList();
    }

    /** A leader that lacks unarchived entries may leave a gap between two full backups, but must say so. */
    private void requireReportedGaps(Bucket bucket) throws IOException {
        // For a moment, retention leaves a record without its backup, and a new backup is ahead of the segments.
        JsonObject list = Cluster.retry(
                "a listing without faults that ends with segments",
                () -> {
                    Program listing = cluster.quoratectl("backup", "list", bucket.location, "-w", "json");
                    assertThat(listing.out()).as("the listing: " + listing).isNotEmpty();
                    return JsonParser.parseString(listing.out()).getAsJsonObject();
                },
                json -> json.getAsJsonArray("faults").isEmpty()
                        && spans(json)
                                .reduce((earlier, later) -> later)
                                .filter(last -> number(last, "segments") > 0)
                                .isPresent());
        requireWarningForEachGap(list, gapWarnings());
    }

    static void requireWarningForEachGap(JsonObject list, List<GapWarning> warnings) {
        List<JsonObject> spans = spans(list)
                .dropWhile(span -> number(span, "segments") == 0) // retention deletes the segments before their backup
                .toList();
        for (int i = 1; i < spans.size(); i++) {
            JsonObject before = spans.get(i - 1);
            JsonObject after = spans.get(i);
            if (warnings.stream().noneMatch(warning -> warning.covers(before, after))) {
                throw new AssertionError("the archive has no silent gap: it has one between " + before + " and " + after
                        + ", but only the warnings " + warnings);
            }
        }
    }

    private static Stream<JsonObject> spans(JsonObject list) {
        return list.getAsJsonArray("spans").asList().stream().map(JsonElement::getAsJsonObject);
    }

    private List<String> unexplainedProblems() throws IOException, InterruptedException {
        Program doctor = cluster.quoratectl("doctor", "-w", "json");
        if (!doctor.out().contains("\"quorum\":\"works\"")) {
            return List.of(doctor.toString());
        }
        List<String> problems =
                JsonParser.parseString(doctor.out()).getAsJsonObject().getAsJsonArray("problems").asList().stream()
                        .map(JsonElement::toString)
                        .filter(explained().asPredicate().negate())
                        .toList();
        problems.forEach(problem -> history.say("waiting for the end of " + problem));
        return problems;
    }

    /** Matches the problems that count past events for minutes, and those that the scenario causes on purpose. */
    private Pattern explained() {
        List<String> texts = new ArrayList<>(List.of(
                "the leader was lost \\d+ times",
                "lost the Raft stream with",
                "the process was paused",
                "the disk is slow"));
        if (cluster.scenario.quotas) {
            texts.add("the prefix quota on line 1");
        }
        if (cluster.voters.stream().map(member -> member.program).distinct().count() > 1) {
            texts.add("the versions differ");
        }
        return Pattern.compile(String.join("|", texts));
    }
}
