/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Change;
import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.View;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;

/** The properties under one prefix, or in one document, as they are stored and as they are applied. Not thread-safe. */
final class ConfigPrefix {
    private static final String PROFILE_DOCUMENT = "application-";

    final ConfigLocations.Place place;
    final String prefix;
    private final boolean ofDefaultProfile;
    private boolean denied;
    private @Nullable View view;
    private volatile @Nullable String end; // why the view has ended
    private View.@Nullable Snapshot snapshot; // of the last update; guarded by this, like the next two fields
    private final Map<String, Long> deletions = new HashMap<>(); // revisions by key
    /** Unapplied multi-key transactions, by revision. The snapshot lacks values that were overwritten since. */
    private final Map<Long, Map<String, Change>> transactions = new TreeMap<>();

    private Map<String, Parsed> keys = Map.of();
    private Map<String, Parsed> applied = Map.of();
    private final List<Write> pending = new ArrayList<>(); // for each key in the order of the revisions
    private final Map<String, Long> skipped = new HashMap<>(); // revisions by key; a later write is not skipped

    /** A put, or a deletion if it has no value. It is pending until it, or a later write of its key, is applied. */
    private record Write(
            String key, long revision, @Nullable Parsed value) {}

    /** The bytes of a key, and its properties or else why it has none. */
    private record Parsed(
            Bytes bytes,
            List<MapPropertySource> sources,
            @Nullable String problem) {}

    private ConfigPrefix(ConfigLocations.Place place, String prefix, boolean ofDefaultProfile) {
        this.ofDefaultProfile = ofDefaultProfile;
        this.place = place;
        this.prefix = prefix;
    }

    /** Returns the prefixes of an import with those of its profiles, the lowest precedence first. */
    static List<ConfigPrefix> of(ConfigLocations.Place place, Environment environment) {
        Stream<String> paths = place.path.isEmpty()
                ? Stream.of("application", environment.getProperty("spring.application.name", "application"))
                        .map(name -> "config/" + name)
                : Stream.of(place.path);
        boolean byDefault = environment.getActiveProfiles().length == 0;
        return paths.distinct()
                .flatMap(path -> {
                    String extension = ConfigText.extension(path);
                    String end = extension.isEmpty() ? "/" : extension;
                    String stem = path.endsWith(end) ? path.substring(0, path.length() - end.length()) : path;
                    return Stream.concat(
                            Stream.of(new ConfigPrefix(place, stem + end, false)),
                            profiles(environment).stream()
                                    .map(profile -> stem + (extension.isEmpty() ? "," : "-") + profile + end)
                                    .map(prefix -> new ConfigPrefix(place, prefix, byDefault)));
                })
                .toList();
    }

    private static List<String> profiles(Environment environment) {
        String[] active = environment.getActiveProfiles();
        return List.of(active.length == 0 ? environment.getDefaultProfiles() : active);
    }

    /** Opens the view, or throws once if it has ended. The callback runs after each change and at the end. */
    void follow(Quorate store, Runnable changed) {
        if (view == null) {
            try {
                var _ = store.get(prefix); // unlike a view, it says why it cannot connect
            } catch (QuorateException e) {
                denied = ofDefaultProfile && e.is(EtcdError.PERMISSION_DENIED); // a role need not cover such a prefix
                if (denied) {
                    return;
                }
                throw e;
            }
            forget();
            View opened = store.follow(prefix, update -> {
                record(update);
                changed.run();
            });
            startWith(opened.snapshot());
            var _ = opened.ended().whenComplete((closed, failure) -> {
                Throwable cause = failure == null ? null : failure.getCause();
                end = Objects.requireNonNullElse(
                        cause == null ? "the store is closed" : cause.getMessage(), "its view has ended");
                changed.run();
            });
            view = opened;
        }
        String cause = end;
        if (cause != null) {
            end = null;
            view = null;
            throw new QuorateException(cause, null);
        }
    }

    private synchronized void forget() {
        snapshot = null;
        transactions.clear();
    }

    private synchronized void startWith(View.Snapshot first) {
        snapshot = snapshot == null ? first : snapshot;
    }

    private synchronized void record(View.Update update) {
        snapshot = update.snapshot();
        update.changes().stream()
                .filter(Change::deleted)
                .forEach(change -> deletions.put(change.key(), change.revision()));
        Map<Long, Map<String, Change>> arrived = new TreeMap<>();
        for (Change change : update.changes()) {
            arrived.computeIfAbsent(change.revision(), revision -> new HashMap<>())
                    .put(change.key(), change);
        }
        arrived.forEach((revision, changes) -> {
            if (changes.size() > 1) { // a repeated transaction replaces the former, so that they do not pile up
                transactions.values().removeIf(former -> changes.keySet().containsAll(former.keySet()));
                transactions.put(revision, changes);
            }
        });
    }

    /** Returns the keys that apply to the environment, without the skipped values. */
    synchronized List<Entry> entries(Environment environment) {
        return (view == null || snapshot == null ? Stream.<Entry>empty() : snapshot.entries().stream())
                .filter(entry -> applies(entry.key(), entry.revision(), environment))
                .toList();
    }

    private boolean applies(String key, long revision, Environment environment) {
        return (prefix.endsWith("/") ? !key.endsWith("/") : prefix.equals(key))
                && rank(key, environment) >= 0
                && skipped.getOrDefault(key, -1L) != revision;
    }

    /** Skips the current value of a key. */
    void skip(Entry entry) {
        skipped.put(entry.key(), entry.revision());
    }

    /** Takes over the state of the view. */
    synchronized void read(Environment environment) {
        if (view == null) {
            return;
        }
        Map<String, Parsed> next = new HashMap<>();
        Map<String, Long> revisions = new HashMap<>(deletions);
        applied.keySet().forEach(key -> revisions.putIfAbsent(key, 0L));
        for (Entry entry : entries(environment)) {
            next.put(entry.key(), parsed(entry.key(), entry.bytes(), environment));
            revisions.put(entry.key(), entry.revision());
        }
        keys = next;
        discard(change -> !applies(change.key(), change.revision(), environment)
                || change.revision() > revisions.getOrDefault(change.key(), 0L)); // from before a restore
        pending.clear();
        Set<String> grouped = new HashSet<>();
        transactions.forEach((revision, changes) -> changes.forEach((key, change) -> {
            grouped.add(key);
            pending.add(new Write(key, revision, change.deleted() ? null : parsed(key, change.bytes(), environment)));
        }));
        revisions.forEach((key, revision) -> {
            if (grouped.contains(key) || !Objects.equals(next.get(key), applied.get(key))) {
                pending.add(new Write(key, revision, next.get(key)));
            }
        });
        deletions.keySet().removeIf(key -> !applied.containsKey(key) && !grouped.contains(key));
    }

    private synchronized void discard(Predicate<Change> obsolete) {
        transactions.values().forEach(changes -> changes.values().removeIf(obsolete));
        transactions.values().removeIf(Map::isEmpty);
    }

    /** Returns the revisions of the writes that are not applied. */
    Set<Long> pendingRevisions() {
        return pending.stream().map(Write::revision).collect(Collectors.toSet());
    }

    /** Returns the last write of each key among some pending revisions. */
    private Map<String, Write> writes(LongPredicate revisions) {
        Map<String, Write> last = new TreeMap<>();
        pending.stream().filter(write -> revisions.test(write.revision)).forEach(write -> last.put(write.key, write));
        return last;
    }

    /** Reports each key of some pending revisions that cannot be parsed, and why. */
    void problems(LongPredicate revisions, BiConsumer<String, String> problems) {
        writes(revisions).forEach((key, write) -> {
            Parsed parsed = write.value;
            if (parsed != null && parsed.problem != null) {
                problems.accept(key, parsed.problem);
            }
        });
    }

    /** Counts the writes of some revisions as applied. */
    void accept(LongPredicate revisions) {
        applied = with(revisions);
        Map<String, Long> reached = new HashMap<>();
        writes(revisions).forEach((key, write) -> reached.put(key, write.revision));
        pending.removeIf(write -> write.revision <= reached.getOrDefault(write.key, -1L));
        discard(change -> change.revision() <= reached.getOrDefault(change.key(), -1L));
    }

    private Map<String, Parsed> with(LongPredicate revisions) {
        Map<String, Parsed> state = new HashMap<>(applied);
        writes(revisions).forEach((key, write) -> state.compute(key, (same, former) -> write.value));
        return state;
    }

    private Parsed parsed(String key, Bytes bytes, Environment environment) {
        try {
            return Stream.of(applied.get(key), keys.get(key))
                    .filter(known -> known != null && known.bytes.equals(bytes))
                    .findFirst()
                    .orElseGet(() -> new Parsed(bytes, parse(key, bytes.toArray(), environment), null));
        } catch (IllegalArgumentException e) {
            return new Parsed(bytes, List.of(), "the key " + key.replaceAll("\\p{Cntrl}", "?") + " " + e.getMessage());
        }
    }

    private List<MapPropertySource> parse(String key, byte[] bytes, Environment environment) {
        if (!ConfigText.extension(key).isEmpty()) {
            return ConfigText.documents(sourceName(key), key, bytes, environment);
        }
        String property = key.substring(prefix.length()).replace('/', '.');
        return List.of(new MapPropertySource(key, Map.of(property, ConfigText.value(property, bytes))));
    }

    /** Returns 0, but for the document of a profile the position of that from 1, or -1 if it is not active. */
    private int rank(String key, Environment environment) {
        String extension = ConfigText.extension(key);
        int name = key.lastIndexOf('/') + 1;
        if (extension.isEmpty() || key.equals(prefix) || !key.startsWith(PROFILE_DOCUMENT, name)) {
            return 0;
        }
        int index = profiles(environment)
                .indexOf(key.substring(name + PROFILE_DOCUMENT.length(), key.length() - extension.length()));
        return index < 0 ? -1 : index + 1;
    }

    boolean isOpen() {
        return view != null || denied;
    }

    boolean isEmpty() {
        return keys.isEmpty() && skipped.isEmpty();
    }

    /**
     * Returns the applied state with the pending writes of some revisions: the documents and then the single values.
     * They stay apart, so that a list replaces a whole list.
     */
    List<MapPropertySource> sources(Environment environment, LongPredicate revisions) {
        List<MapPropertySource> sources = new ArrayList<>();
        Map<String, Object> values = new LinkedHashMap<>();
        with(revisions).entrySet().stream()
                .sorted(Comparator.comparingInt((Map.Entry<String, Parsed> key) -> rank(key.getKey(), environment))
                        .thenComparing(Map.Entry::getKey))
                .forEach(key -> {
                    if (ConfigText.extension(key.getKey()).isEmpty()) {
                        key.getValue().sources.forEach(value -> values.putAll(value.getSource()));
                    } else {
                        sources.addAll(key.getValue().sources);
                    }
                });
        if (prefix.endsWith("/")) { // also without values, so that a library can wrap the source at startup
            sources.add(new OriginTrackedMapPropertySource(sourceName(prefix), Collections.unmodifiableMap(values)));
        }
        return sources;
    }

    private String sourceName(String key) {
        return "'" + key + "' via " + place.getName();
    }
}
