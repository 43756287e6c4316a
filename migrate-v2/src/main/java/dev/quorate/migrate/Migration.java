/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.platform.Clock;
import dev.quorate.migrate.MigrationReport.Omitted;
import dev.quorate.migrate.member.V2Member;
import dev.quorate.migrate.store.V2Node;
import dev.quorate.migrate.store.V2Store;
import dev.quorate.server.offline.MemberImport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Converts the data directory of a stopped etcd member, versions 2.0 to 3.5, to one with the keys of its v2 store.
 *
 * <pre>{@code
 * MigrationReport report = Migration.of(Path.of("m1.etcd"), clock).storage("bbolt").run(keys -> {});
 * }</pre>
 *
 * <p>The files that are read never change. Without {@link #target}, the new data takes the place of {@code member},
 * which is renamed to {@code member.v2}. Existing keys of the v3 API are kept. Not thread-safe.
 */
@API(status = API.Status.EXPERIMENTAL)
public final class Migration {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final Path source;
    private final Clock clock;
    private @Nullable Path log;
    private @Nullable Path target;
    private @Nullable Transformer transformer;
    private String storage = "bbolt";
    private TtlMode ttl = TtlMode.KEEP;
    private Bytes prefix = Bytes.EMPTY;
    private boolean auth;

    private Migration(Path source, Clock clock) {
        this.source = source;
        this.clock = clock;
    }

    /**
     * Creates a migration of all keys.
     *
     * @param dataDir data directory of the member
     * @param clock the clock, for the time that is left until nodes expire
     * @return the migration; call {@link #run} after changing its settings
     */
    public static Migration of(Path dataDir, Clock clock) {
        return new Migration(dataDir, clock);
    }

    /**
     * Sets the directory of the log, if it is outside the data directory. The new log is inside.
     *
     * @param folder the directory
     * @return this
     */
    public Migration walDir(Path folder) {
        log = folder;
        return this;
    }

    /**
     * Sets another data directory for the new data. The source directory is then not renamed.
     *
     * @param dataDir the directory; must not contain a member
     * @return this
     */
    public Migration target(Path dataDir) {
        target = dataDir;
        return this;
    }

    /**
     * Replaces the conversion of nodes to keys.
     *
     * @param other the transformer; keys with a TTL get no lease then
     * @return this
     */
    public Migration transformer(Transformer other) {
        transformer = other;
        return this;
    }

    /**
     * Selects the storage engine.
     *
     * @param engine name of the engine
     * @return this
     */
    public Migration storage(String engine) {
        storage = engine;
        return this;
    }

    /**
     * Sets the treatment of nodes with a TTL.
     *
     * @param mode the treatment
     * @return this
     */
    public Migration ttl(TtlMode mode) {
        ttl = mode;
        return this;
    }

    /**
     * Selects the keys to migrate.
     *
     * @param keyPrefix their prefix, with the leading slash; empty for all keys
     * @return this
     */
    public Migration prefix(Bytes keyPrefix) {
        prefix = keyPrefix;
        return this;
    }

    /**
     * Sets whether users and roles are migrated.
     *
     * @param withAuth whether to migrate them
     * @return this
     */
    public Migration auth(boolean withAuth) {
        auth = withAuth;
        return this;
    }

    /**
     * Reads the member and writes the new data.
     *
     * @param progress receives the number of migrated keys periodically
     * @return the result
     * @throws dev.quorate.migrate.member.DamagedDataException if the data is incomplete
     * @throws IllegalArgumentException if there is no member, if it runs, or if its version has no v2 data
     * @throws IOException if the transformer fails
     */
    public MigrationReport run(LongConsumer progress) throws IOException {
        V2Member member = read();
        Path to = target == null ? source : target;
        if (target != null && Files.exists(target.resolve("member"))) {
            throw new IllegalArgumentException("data-dir " + target + " contains a member already");
        }
        try (MemberImport made =
                MemberImport.create(to, storage, Math.max(1, member.store().index()))) {
            Path database = source.resolve("member").resolve("snap").resolve("db");
            long applied = Files.exists(database) ? made.copy(database) : 0;
            MigrationReport report = convert(member, made, made::put, progress, applied);
            MemberImport.requireStopped(logFolder()); // it may have been started meanwhile
            made.finish(new MemberImport.Identity(
                    member.memberId(), member.clusterId(), member.members(), member.removed()));
            return report;
        }
    }

    /**
     * Reads the member and converts its data, but writes nothing.
     *
     * @param progress receives the number of converted keys periodically
     * @return the report that {@link #run} would return
     * @throws IOException if the transformer fails
     */
    public MigrationReport dryRun(LongConsumer progress) throws IOException {
        return convert(read(), null, key -> {}, progress, Long.MAX_VALUE);
    }

    /**
     * Returns whether the member already has the result of this migration. This holds for a member of Quorate, which
     * keeps v2 keys in its v3 store, unless the settings ask for another directory or for other keys.
     *
     * @return true if there is nothing to do; {@link #run} then refuses the member
     * @throws IllegalArgumentException if there is no member, or if it runs
     */
    public boolean isUnnecessary() {
        boolean keepsAll = target == null && transformer == null && prefix.isEmpty() && ttl != TtlMode.DROP;
        return keepsAll && !hasV2Store();
    }

    private V2Member read() {
        if (!hasV2Store()) {
            throw new IllegalArgumentException(
                    "data-dir " + source + " has no v2 store: it was written by Quorate, or by etcd 3.6 or later");
        }
        return V2Member.read(source.resolve("member").resolve("snap"), logFolder());
    }

    private boolean hasV2Store() {
        Path member = source.resolve("member");
        if (!Files.isDirectory(member)) {
            throw new IllegalArgumentException("data-dir " + source + " contains no member");
        }
        if (!Files.isDirectory(logFolder())) {
            throw new IllegalArgumentException("wal-dir " + logFolder() + " does not exist");
        }
        MemberImport.requireStopped(logFolder());
        return MemberImport.hasV2Store(source);
    }

    private Path logFolder() {
        Path given = log;
        return given == null ? source.resolve("member").resolve("wal") : given;
    }

    private MigrationReport convert(
            V2Member member, @Nullable MemberImport made, Consumer<KeyValue> keys, LongConsumer progress, long applied)
            throws IOException {
        VisibleNodes nodes = new VisibleNodes(prefix, ttl);
        V2Node root = member.store().find(V2Store.KEYS);
        if (root != null) {
            nodes.add(root);
        }
        Transformer conversion = transformer;
        if (conversion == null) {
            Leases leases = new Leases(made, clock.wallMillis() * NANOS_PER_MILLI);
            conversion = new DefaultTransformer(ttl == TtlMode.LEASE ? leases::grant : file -> 0);
        }
        long[] count = new long[1];
        conversion.transform(nodes.selected(), key -> {
            keys.accept(key);
            progress.accept(++count[0]);
        });
        List<Omitted> omitted = new ArrayList<>(nodes.omitted());
        omitted.addAll(new V2Users(member.store()).migrate(auth, made));
        return new MigrationReport(count[0], member.store().index(), omitted, member.lastPutIndex() > applied);
    }
}
