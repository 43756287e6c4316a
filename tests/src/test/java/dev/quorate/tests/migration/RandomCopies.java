/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.KeyValue;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.migration.V2Tree.Change;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Random runs of the live copy, with writes to sources and target before and during them. The promises:
 *
 * <ul>
 *   <li>After a run that succeeds, and whenever it has caught up, the keys with its prefix equal the model.
 *   <li>A run that is refused and a dry run change nothing.
 *   <li>No run changes a key outside its prefix or a key of another client, or restores a key that a client deleted.
 *   <li>A job whose keys are untouched continues, also after it was killed. Another source does not replace its keys.
 * </ul>
 */
final class RandomCopies {
    private static final List<String> PREFIXES = List.of("/", "/", "/a", "/a/", "/b/");
    private static final List<String> NAMES = List.of("a", "a", "b", "b", "ab", "_h", "ü +%");
    private static final List<String> VALUES = List.of("", "1", "2", "\"q\"\\\n", "é😀");

    /** The conditional rules. */
    enum Check {
        MUST_CONTINUE,
        MUST_REFUSE,
        KEYS_OUTSIDE,
        FOREIGN_KEYS,
        DRY_RUN,
        CAUGHT_UP,
        KILLED,
        DISTURBED,
        COMPLETE,
        TTL
    }

    final Tally<Check> tally = new Tally<>(Check.class);
    private final Random random;
    private final Target target;
    private final List<Source> sources;

    /** Source of each prefix whose keys are as its job has left them. */
    private final Map<String, Source> intact = new HashMap<>();

    /** Prefixes in which a client has deleted a key of the job. */
    private final Set<String> undone = new HashSet<>();

    /** Revision of each key that a client has written. */
    private final Map<String, Long> foreign = new TreeMap<>();

    /** Number of runs by outcome. */
    final Map<String, Integer> outcomes = new TreeMap<>();

    private Source source;
    private String prefix = "/";
    private String ttl = "keep";

    RandomCopies(long seed, Target target, List<Source> sources) {
        this.random = new Random(seed);
        this.target = target;
        this.sources = sources;
        this.source = sources.get(0);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    private String path() {
        String path = "";
        for (int depth = 1 + random.nextInt(3); depth > 0; depth--) {
            path += "/" + pick(NAMES);
        }
        return path;
    }

    private void writeToSource() {
        for (int i = random.nextInt(12); i >= 0; i--) {
            V2Tree tree = source.tree();
            List<String> known = tree.nodes.keySet().stream()
                    .filter(each -> !each.contains("/many/"))
                    .toList();
            String path = known.isEmpty() ? path() : pick(known);
            V2Tree.Node node = tree.nodes.getOrDefault(path, new V2Tree.Node(null, 0, 0));
            long seconds = oneIn(3) ? 1000L * (1 + random.nextInt(3)) : 0;
            source.write(
                    switch (random.nextInt(14)) {
                        case 0 -> new Change("set", oneIn(2) ? path : path(), null, seconds);
                        case 1, 2 -> new Change("update", path, node.value() == null ? null : pick(VALUES), seconds);
                        case 3 ->
                            new Change(
                                    "update",
                                    V2Tree.parent(path).isEmpty() ? path : V2Tree.parent(path),
                                    null,
                                    seconds);
                        case 4 -> new Change(pick(List.of("delete", "expire", "compareAndDelete")), path, null, 0);
                        case 5 -> new Change(node.ttl() > 0 ? "refresh" : "delete", path, null, node.ttl());
                        default -> new Change("set", path(), pick(VALUES), oneIn(2) ? seconds : 0);
                    });
        }
        if (oneIn(25)) { // more than one transaction
            for (int i = 0; i < 130; i++) {
                source.write(new Change("set", "/b/many/" + i, "v" + i, 0));
            }
        }
    }

    private void writeToTarget() {
        Map<String, KeyValue> present = target.keys("/");
        String key = present.isEmpty() || oneIn(2) ? path() : pick(new ArrayList<>(present.keySet()));
        if (present.containsKey(key) && oneIn(2)) {
            target.delete(key);
            foreign.remove(key);
            if (present.get(key).lease() == 0) {
                intact.keySet().stream().filter(key::startsWith).forEach(undone::add);
            }
        } else {
            foreign.put(key, target.put(key, pick(VALUES)));
        }
        intact.keySet().removeIf(key::startsWith);
    }

    private boolean overlaps(String other) {
        return other.startsWith(prefix) || prefix.startsWith(other);
    }

    /** Writes, and runs the command once. */
    void step() {
        source = oneIn(6) ? pick(sources) : oneIn(3) ? sources.get(0) : source;
        prefix = oneIn(4) ? pick(PREFIXES) : prefix;
        ttl = oneIn(4) ? pick(List.of("keep", "lease", "drop")) : ttl;
        writeToSource();
        if (oneIn(7)) {
            writeToTarget();
        }
        Map<String, KeyValue> outside = outside();
        String outcome = run();
        outcomes.merge(outcome, 1, Integer::sum);

        tally.countIf(Check.KILLED, outcome.equals("killed"));
        tally.countIf(Check.KEYS_OUTSIDE, !outside.isEmpty());
        assertThat(outside()).as("keys outside %s", prefix).isEqualTo(outside);
        Map<String, KeyValue> keys = target.keys("/");
        tally.countIf(Check.FOREIGN_KEYS, !foreign.isEmpty());
        foreign.forEach((key, revision) -> assertThat(
                        keys.containsKey(key) ? keys.get(key).modRevision() : 0)
                .as("revision of the key %s of another client", key)
                .isEqualTo(revision));
        if (outcome.equals("refused") && !oneIn(4)) { // the remedy
            target.deletePrefix(prefix);
            foreign.keySet().removeIf(key -> key.startsWith(prefix));
            intact.keySet().removeIf(this::overlaps);
            undone.removeIf(this::overlaps);
        }
    }

    private Map<String, KeyValue> outside() {
        Map<String, KeyValue> keys = target.keys("/");
        keys.keySet().removeIf(key -> key.startsWith(prefix));
        return keys;
    }

    private String run() {
        boolean empty = target.keys(prefix).isEmpty();
        boolean mustAccept = empty || source.equals(intact.get(prefix));
        boolean mustRefuse = !mustAccept
                && (intact.containsKey(prefix)
                        || undone.contains(prefix)
                        || foreign.keySet().stream().anyMatch(key -> key.startsWith(prefix)));
        tally.countIf(Check.MUST_CONTINUE, mustAccept && !empty);
        tally.countIf(Check.MUST_REFUSE, mustRefuse);
        boolean dry = oneIn(6);
        long revision = target.revision();
        int callsMax = !dry && oneIn(4) ? 3 + random.nextInt(12) : Integer.MAX_VALUE;
        CopyRun run = new CopyRun(
                target.url(), source.url(), callsMax, "--prefix=" + prefix, "--ttl=" + ttl, "--dry-run=" + dry);
        boolean following = run.awaitFollowing();
        boolean wrote = target.revision() != revision;
        if (wrote) {
            intact.keySet().removeIf(this::overlaps);
            undone.removeIf(this::overlaps);
            intact.put(prefix, source);
        }
        assertThat(wrote && (dry || mustRefuse))
                .as("forbidden write: %s", run.output())
                .isFalse();
        if (following) {
            return follow(run);
        }
        int code = run.stop();
        if (code == CopyRun.KILLED) {
            return "killed";
        }
        if (code != 0) {
            assertThat(wrote || mustAccept)
                    .as("wrong refusal: %s", run.output())
                    .isFalse();
            return "refused";
        }
        assertThat(dry && !mustRefuse).as("wrong success: %s", run.output()).isTrue();
        assertThat(run.output())
                .contains("the source has " + source.tree().files(prefix, ttl).size() + " keys");
        tally.count(Check.DRY_RUN);
        return "dry";
    }

    private String follow(CopyRun run) {
        for (int round = random.nextInt(4); round > 0; round--) {
            if (oneIn(2)) {
                source.lag(this::writeToSource, oneIn(2));
            } else {
                writeToSource();
            }
            if (tally.applies(Check.CAUGHT_UP, catchUp(run))) {
                assertThat(target.values(prefix))
                        .as("keys while following")
                        .isEqualTo(source.tree().files(prefix, ttl));
            }
        }
        boolean disturbed = !run.hasEnded() && oneIn(8);
        if (disturbed) {
            String key = oneIn(2) ? prefix + "new" : prefix + "mark";
            foreign.put(key, target.put(key, "of a client"));
            intact.keySet().removeIf(key::startsWith);
            source.write(new Change("set", prefix + "mark", "later", 0));
        }
        source.lag(this::writeToSource, oneIn(3));
        int code = oneIn(5) ? run.kill() : run.stop();
        if (code == CopyRun.KILLED) {
            return "killed";
        }
        assertThat(code).as(run.output()).isEqualTo(disturbed ? 1 : 0);
        if (disturbed) {
            assertThat(run.output()).contains("another client has changed");
            tally.count(Check.DISTURBED);
            return "disturbed";
        }
        checkResult(run);
        tally.count(Check.COMPLETE);
        return "complete";
    }

    /** Writes a mark, and waits until the copy has applied it. Returns false if that is not possible. */
    private boolean catchUp(CopyRun run) {
        String mark = prefix + "mark";
        if (!source.write(new Change("set", mark, "at " + source.tree().index, 0))
                || !source.tree().files(prefix, ttl).containsKey(mark)) {
            return false;
        }
        String position = Long.toString(source.tree().index);
        Conditions.await(
                "the position " + position,
                () -> run.hasEnded()
                        || position.equals(target.values("quorate.migrate-v2").get("quorate.migrate-v2")));
        return !run.hasEnded();
    }

    private void checkResult(CopyRun run) {
        Map<String, String> expected = source.tree().files(prefix, ttl);
        assertThat(target.values(prefix)).isEqualTo(expected);
        assertThat(run.output())
                .contains("compared " + expected.size() + " keys")
                .endsWith("the copy is complete up to index " + source.tree().index + "\n");
        target.keys(prefix).forEach((key, stored) -> {
            long seconds = ttl.equals("lease") ? source.tree().closestTtl(key) : 0;
            tally.countIf(Check.TTL, seconds > 0);
            assertThat(stored.lease() == 0 ? 0 : target.grantedTtl(stored.lease()))
                    .as("TTL of %s", key)
                    .isBetween(seconds / 2, seconds); // time passes in a real server
        });
    }
}
