/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static java.util.Objects.requireNonNull;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.schema.RevisionKeys;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Writes to a cluster of etcd by both APIs, and a plain model of the two stores. Each step is one log entry. */
record V2History(List<Step> steps) {
    /** A step with the number n has a TTL that ends n seconds after this time, in 2065. */
    static final long EXPIRY_NANOS = 3_000_000_000_000_000_000L;

    /** Is never deleted, so that the prefix of a migration matches a key. */
    private static final String FIRST = "/app-first";

    private static final List<String> FILES =
            List.of("/top", "/app/a", "/app/b", "/app/sub/c", "/app/_lock", "/web/a", "/web/ü", "/_etcd/a");
    private static final List<String> DIRECTORIES = List.of("/app", "/app/sub", "/web", "/empty");

    enum Kind {
        SET,
        DELETE,
        MAKE_DIRECTORY,
        DIRECTORY_TTL,
        EXPIRE,
        PUT,
        REMOVE,
        TXN,
        GRANT,
        REVOKE,
        COMPACT,
        ROLE,
        USER
    }

    /** A write. The number is an expiry in seconds, a lease or a revision; 0 for none. */
    record Step(Kind kind, String key, String value, long number) {}

    /** A file of the v2 store, or a directory, whose value is null. */
    record Node(@Nullable String value, long index, long expiry) {}

    /** Flags of a migration. */
    record Options(String prefix, String ttl, boolean hidden) {
        static final Options DEFAULTS = new Options("", "lease", true);

        static Options of(Random random) {
            return new Options(
                    random.nextInt(4) == 0 ? "/app" : "",
                    List.of("keep", "lease", "drop").get(random.nextInt(3)),
                    random.nextBoolean());
        }

        String flags() {
            return " --prefix=" + prefix + " --ttl=" + ttl + " --with-hidden=" + hidden;
        }
    }

    static V2History of(Step... steps) {
        return new V2History(List.of(steps));
    }

    static Step set(String path, String value) {
        return new Step(Kind.SET, path, value, 0);
    }

    static Step put(String key, String value) {
        return new Step(Kind.PUT, key, value, 0);
    }

    /** Returns a history of the given kinds of steps. With {@code overlap}, both APIs also write the key /top. */
    static V2History random(Random random, List<Kind> kinds, boolean overlap) {
        List<Step> steps = new ArrayList<>(List.of(set(FIRST, "v")));
        State state = new State();
        state.apply(steps.get(0));
        for (int length = 30 + random.nextInt(50); steps.size() < length; ) {
            Kind kind = random.nextInt(3) == 0 ? Kind.SET : pick(kinds, random);
            state.possible(kind, steps.size(), overlap, random).ifPresent(step -> {
                steps.add(step);
                state.apply(step);
            });
        }
        return new V2History(steps);
    }

    private static <T> T pick(Collection<T> values, Random random) {
        return List.copyOf(values).get(random.nextInt(values.size()));
    }

    V2History prefix(int length) {
        return new V2History(steps.subList(0, length));
    }

    V2History plus(Step... more) {
        List<Step> all = new ArrayList<>(steps);
        all.addAll(List.of(more));
        return new V2History(all);
    }

    State state() {
        State state = new State();
        steps.forEach(state::apply);
        return state;
    }

    /** Describes the content of a store. Keys of the v3 API have no slash, and must keep their revisions. */
    static Map<String, String> describe(
            Collection<KeyValue> keys, long leases, Collection<String> users, Collection<String> roles) {
        Map<String, String> content = new TreeMap<>();
        for (KeyValue pair : keys) {
            String key = pair.key().toUtf8();
            if (key.startsWith("_v2/")) {
                content.put(key, pair.value().isEmpty() ? "expires with a directory above" : "has a TTL");
                continue;
            }
            String details = key.startsWith("/")
                    ? pair.lease() == 0 ? "" : " with a lease"
                    : " " + List.of(pair.createRevision(), pair.modRevision(), pair.version(), pair.lease());
            content.put(key, pair.value().toUtf8() + details);
        }
        content.put("other", leases + " leases, " + new TreeSet<>(users) + new TreeSet<>(roles));
        return content;
    }

    /** Both stores after some steps. */
    static final class State {
        final TreeMap<String, Node> nodes = new TreeMap<>();
        final TreeMap<String, KeyValue> keys = new TreeMap<>();
        final TreeMap<Bytes, Bytes> rows = new TreeMap<>();
        final TreeSet<Long> leases = new TreeSet<>();
        final TreeSet<String> users = new TreeSet<>();
        final TreeSet<String> roles = new TreeSet<>();
        long changes; // of the v2 store
        long revision = 1;
        long compacted;

        private Optional<Step> possible(Kind kind, int number, boolean overlap, Random random) {
            String value = overlap ? "v" + random.nextInt(2) : "v" + number;
            String directory = pick(DIRECTORIES, random);
            String key = overlap && random.nextBoolean() ? "/top" : "k" + random.nextInt(6);
            long lease = leases.isEmpty() || key.equals("/top") || random.nextBoolean() ? 0 : pick(leases, random);
            return Optional.ofNullable(
                    switch (kind) {
                        case SET -> new Step(kind, pick(FILES, random), value, random.nextInt(3) == 0 ? number : 0);
                        case DELETE -> {
                            String path = pick(nodes.keySet(), random);
                            yield path.equals(FIRST) ? null : new Step(kind, path, "", 0);
                        }
                        case MAKE_DIRECTORY -> nodes.containsKey(directory) ? null : new Step(kind, directory, "", 0);
                        case DIRECTORY_TTL ->
                            nodes.containsKey(directory) ? new Step(kind, directory, "", number) : null;
                        case EXPIRE -> new Step(kind, "", "", random.nextInt(number));
                        case PUT -> new Step(kind, key, value, lease);
                        case REMOVE -> new Step(kind, key, "", 0);
                        case TXN -> new Step(kind, "t" + random.nextInt(3), value, 0);
                        case GRANT -> new Step(kind, "", "", number);
                        case REVOKE -> lease == 0 ? null : new Step(kind, "", "", lease);
                        case COMPACT -> revision > Math.max(1, compacted) ? new Step(kind, "", "", revision) : null;
                        case ROLE, USER -> new Step(kind, "name" + number, "", 0);
                    });
        }

        private void apply(Step step) {
            String key = step.key();
            switch (step.kind()) {
                case SET -> create(key, step.value(), step.number());
                case MAKE_DIRECTORY -> create(key, null, 0);
                case DELETE -> delete(key);
                case DIRECTORY_TTL -> {
                    changes++;
                    nodes.put(key, new Node(null, requireNonNull(nodes.get(key)).index(), step.number()));
                }
                case EXPIRE ->
                    nodes.keySet().stream()
                            .filter(path -> requireNonNull(nodes.get(path)).expiry() != 0
                                    && requireNonNull(nodes.get(path)).expiry() <= step.number())
                            .sorted(Comparator.comparingLong(
                                    path -> requireNonNull(nodes.get(path)).expiry()))
                            .toList()
                            .forEach(this::delete);
                case PUT -> write(List.of(key), step.value(), step.number());
                case TXN -> write(List.of(key, key + "-too"), step.value(), 0);
                case REMOVE -> remove(keys.containsKey(key) ? List.of(key) : List.of());
                case GRANT -> leases.add(step.number());
                case REVOKE -> {
                    leases.remove(step.number());
                    remove(keys.keySet().stream()
                            .filter(name -> requireNonNull(keys.get(name)).lease() == step.number())
                            .toList());
                }
                case COMPACT -> compacted = step.number();
                case ROLE -> roles.add(key);
                case USER -> users.add(key);
            }
        }

        private void create(String path, @Nullable String value, long expiry) {
            changes++;
            for (int slash = path.indexOf('/', 1); slash > 0; slash = path.indexOf('/', slash + 1)) {
                nodes.putIfAbsent(path.substring(0, slash), new Node(null, changes, 0));
            }
            nodes.put(path, new Node(value, changes, expiry));
        }

        private void delete(String path) {
            if (nodes.keySet().removeIf(other -> other.equals(path) || other.startsWith(path + "/"))) {
                changes++;
            }
        }

        private void write(List<String> names, String value, long lease) {
            revision++;
            for (String name : names) {
                KeyValue old = keys.get(name);
                long created = old == null ? revision : old.createRevision();
                long version = old == null ? 1 : old.version() + 1;
                keys.put(name, new KeyValue(Bytes.utf8(name), created, revision, version, Bytes.utf8(value), lease));
                rows.put(
                        RevisionKeys.of(revision, names.indexOf(name)),
                        keys.get(name).encode());
            }
        }

        private void remove(List<String> names) {
            revision += names.isEmpty() ? 0 : 1;
            for (String name : names) {
                keys.remove(name);
                KeyValue tombstone = new KeyValue(Bytes.utf8(name), 0, 0, 0, Bytes.EMPTY, 0);
                rows.put(RevisionKeys.ofTombstone(revision, names.indexOf(name)), tombstone.encode());
            }
        }

        /** Returns the content after a migration; empty if the two stores have different values for a key. */
        Optional<Map<String, String>> migrated(Options options) {
            TreeMap<String, KeyValue> all = new TreeMap<>(keys);
            long granted = 0;
            for (var named : nodes.entrySet()) {
                String path = named.getKey();
                Node file = named.getValue();
                boolean expires = options.ttl().equals("lease")
                        && nodes.keySet().stream()
                                .anyMatch(above -> (path + "/").startsWith(above + "/")
                                        && requireNonNull(nodes.get(above)).expiry() != 0);
                if ((file.value() == null && !expires)
                        || !path.startsWith(options.prefix())
                        || (path.contains("/_") && !options.hidden())
                        || (file.expiry() != 0 && options.ttl().equals("drop"))) {
                    continue;
                }
                long lease = expires ? 1 : 0;
                granted += expires && file.expiry() != 0 ? 1 : 0;
                if (file.value() == null) {
                    Bytes marker = Bytes.utf8("_v2" + path + "/");
                    all.put(
                            marker.toUtf8(),
                            new KeyValue(marker, 0, 0, 0, Bytes.utf8(file.expiry() == 0 ? "" : "TTL"), lease));
                    continue;
                }
                all.putIfAbsent(path, new KeyValue(Bytes.utf8(path), 0, 0, 0, Bytes.utf8(file.value()), lease));
                if (!all.get(path).value().toUtf8().equals(file.value())) {
                    return Optional.empty();
                }
            }
            return Optional.of(describe(all.values(), leases.size() + granted, users, roles));
        }
    }
}
