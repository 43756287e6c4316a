/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.mvcc.index.HistoryModel.Entry;
import dev.quorate.mvcc.index.HistoryModel.Found;
import dev.quorate.mvcc.index.VersionIndex.Version;
import dev.quorate.mvcc.index.VersionIndex.View;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares the index with a model over random histories. Each step checks the current view, and some older published
 * views at random revisions.
 */
class KeyIndexModelTest {
    private static final int CHANGES = 2000;

    /** Types of keys. */
    enum Keys {
        /** Empty or very short, with the lowest and highest byte values. Many keys are prefixes of others. */
        TINY(300),
        /** Few keys that change often. */
        FEW(5),
        /** Similar to the keys of Kubernetes. */
        REGISTRY(2000),
        /** Ascending numbers. */
        RISING(2000),
        /** Random bytes of very different lengths. */
        UNEVEN(400),
        /** Longer than a page, with long common prefixes. */
        HUGE(12);

        private final int count;

        Keys(int count) {
            this.count = count;
        }

        Bytes make(Random random, int number) {
            return switch (this) {
                case TINY -> tiny(random);
                case FEW -> Bytes.utf8("key" + number);
                case REGISTRY ->
                    Bytes.utf8("/registry/pods/ns-" + random.nextInt(9) + "/pod-" + random.nextInt(1 << 24));
                case RISING -> Bytes.utf8(String.format("%051d", number));
                case UNEVEN -> bytes(random, random.nextInt(20) == 0 ? random.nextInt(9000) : random.nextInt(60));
                case HUGE -> huge(random);
            };
        }

        private static Bytes tiny(Random random) {
            byte[] letters = {0, 1, 'a', 'b', 0x7F, (byte) 0x80, (byte) 0xFF};
            byte[] key = new byte[random.nextInt(5)];
            for (int i = 0; i < key.length; i++) {
                key[i] = letters[random.nextInt(letters.length)];
            }
            return Bytes.wrap(key);
        }

        private static Bytes bytes(Random random, int length) {
            byte[] key = new byte[length];
            random.nextBytes(key);
            return Bytes.wrap(key);
        }

        private static Bytes huge(Random random) {
            byte[] key = new byte[random.nextInt(3) == 0 ? 10 : 60_000 + random.nextInt(10_000)];
            Arrays.fill(key, (byte) 'x');
            key[random.nextBoolean() ? 0 : key.length - 1] = (byte) random.nextInt();
            return Bytes.wrap(key);
        }
    }

    /** A published view, and the revisions that it must be able to read. */
    private record Published(View view, long from, long to) {}

    record Case(Keys keys, TreeLimits limits, long seed) {}

    private final HistoryModel model = new HistoryModel();
    private final List<Bytes> keys = new ArrayList<>();
    private final List<Published> published = new ArrayList<>();
    private long main = 1;
    private long compacted;

    static Stream<Case> cases() {
        List<TreeLimits> allLimits = List.of(new TreeLimits(128, 4), new TreeLimits(300, 6), TreeLimits.DEFAULT);
        return Stream.of(Keys.values())
                .flatMap(keys -> allLimits.stream()
                        .flatMap(limits -> TestSeed.range(keys == Keys.HUGE ? 1 : 3)
                                .mapToObj(seed -> new Case(keys, limits, seed))));
    }

    @Test
    void matchesModelWithOneSeed() throws IOException {
        matchesModelOverRandomHistories(new Case(Keys.TINY, new TreeLimits(128, 4), TestSeed.VALUE));
    }

    @ParameterizedTest
    @MethodSource("cases")
    @Tag("slow")
    void matchesModelOverRandomHistories(Case one) throws IOException {
        Random random = new Random(one.seed());
        KeyIndex index = new KeyIndex(one.limits());
        for (int i = 0; i < one.keys().count; i++) {
            keys.add(one.keys().make(random, i));
        }
        int changes = one.keys() == Keys.HUGE ? CHANGES / 20 : CHANGES;
        for (int done = 0; done < changes; ) {
            main += 1 + random.nextInt(3);
            boolean deletes = random.nextInt(1 + done * 3 / changes) > 0;
            done += change(index, random, deletes);
            if (random.nextInt(4) == 0) {
                publish(index, random);
                TreeCheck.check((TreeView) index.current(), one.limits());
            }
            if (random.nextInt(40) == 0) {
                compacted = Math.max(compacted, main - random.nextInt(1 + (int) (main - compacted)));
                while (index.compact(compacted, 1 + random.nextInt(20))) {
                    TreeCheck.check((TreeView) index.current(), one.limits());
                }
            }
            if (random.nextInt(60) == 0) {
                index = reload(index, one.limits());
                TreeCheck.check((TreeView) index.current(), one.limits());
            }
            compare(index.current(), compacted, main, random);
            for (Published each : published) {
                compare(each.view(), each.from(), each.to(), random);
            }
        }
        for (Bytes key : List.copyOf(keys)) {
            main++;
            if (model.get(key, main) != null) {
                model.delete(key, main, 0);
                index.tombstone(key, main, 0);
            }
        }
        while (index.compact(main, 10)) {
            TreeCheck.check((TreeView) index.current(), one.limits());
        }
        TreeCheck rest = TreeCheck.check((TreeView) index.publish(), one.limits());
        assertThat(rest.entries).isZero();
        assertThat(rest.bytes).isLessThan(1000);
        assertThat(index.size().totalBytes()).isZero();
    }

    private static KeyIndex reload(KeyIndex index, TreeLimits limits) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        IndexOutput out = new IndexOutput(bytes);
        index.image().writeTo(out);
        out.finish();
        IndexInput in = new IndexInput(new ByteArrayInputStream(bytes.toByteArray()), bytes.size());
        KeyIndex loaded = KeyIndex.read(in, limits);
        in.finish();
        return loaded;
    }

    private int change(KeyIndex index, Random random, boolean deletes) {
        int count = random.nextInt(10) == 0 ? 1 + random.nextInt(50) : 1 + random.nextInt(3);
        for (int sub = 0; sub < count; sub++) {
            Bytes key = keys.get(random.nextInt(keys.size()));
            if (random.nextInt(deletes ? 3 : 10) > 0) {
                Entry entry = model.put(key, main, sub);
                index.put(key, main, sub, entry.create(), entry.number());
            } else if (model.get(key, main) != null) {
                model.delete(key, main, sub);
                index.tombstone(key, main, sub);
            }
        }
        return count;
    }

    private void publish(KeyIndex index, Random random) {
        View view = index.publish();
        if (published.size() == 4) {
            published.remove(random.nextInt(published.size()));
        }
        published.add(new Published(view, compacted, main));
    }

    private void compare(View view, long from, long to, Random random) {
        long at = random.nextInt(3) == 0 ? to : from + random.nextInt((int) (to - from) + 1);
        Bytes key = key(random);
        Version version = new Version();
        Entry expected = model.get(key, at);
        assertThat(view.find(key, at, version) ? entry(version) : null).isEqualTo(expected);
        KeyRange range = random.nextInt(10) == 0 ? KeyRange.single(key) : range(random);
        List<Found> expectedKeys = model.scan(range, at);
        assertThat(view.count(range, at)).as("%s at %d", range, at).isEqualTo(expectedKeys.size());
        int limit = random.nextBoolean() ? Integer.MAX_VALUE : 1 + random.nextInt(10);
        List<Found> seen = new ArrayList<>();
        view.scan(range, at, (array, offset, length, each) -> {
            seen.add(new Found(Bytes.copyOf(array, offset, length), entry(each)));
            return seen.size() < limit;
        });
        assertThat(seen).isEqualTo(expectedKeys.subList(0, Math.min(limit, expectedKeys.size())));
    }

    private static Entry entry(Version version) {
        return new Entry(version.main(), version.sub(), version.create(), version.version());
    }

    private KeyRange range(Random random) {
        return switch (random.nextInt(5)) {
            case 0 -> new KeyRange(Bytes.EMPTY, KeyRange.FROM_KEY);
            case 1 -> new KeyRange(key(random), KeyRange.FROM_KEY);
            case 2 -> {
                Bytes key = key(random);
                yield KeyRange.prefix(key.slice(0, random.nextInt(key.length() + 1)));
            }
            default -> new KeyRange(key(random), key(random));
        };
    }

    /** Returns a key of the history, or a similar one. */
    private Bytes key(Random random) {
        Bytes key = keys.get(random.nextInt(keys.size()));
        return switch (random.nextInt(8)) {
            case 0 -> key.concat(Bytes.wrap(new byte[] {(byte) random.nextInt()}));
            case 1 -> key.slice(0, random.nextInt(key.length() + 1));
            case 2 -> Bytes.wrap(Long.toString(random.nextLong(), 36).getBytes(StandardCharsets.UTF_8));
            default -> key;
        };
    }
}
