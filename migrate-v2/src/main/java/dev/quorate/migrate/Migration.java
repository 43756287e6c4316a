/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.text.KeyText;
import dev.quorate.migrate.member.MemberLog;
import dev.quorate.migrate.member.V2Member;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.offline.ImportedStore;
import dev.quorate.server.offline.MemberImport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
 * which is renamed to {@code member.v2}. Keys, leases, users and roles of the v3 API are kept. The result is compared
 * with the source before it replaces it. Not thread-safe.
 */
@API(status = API.Status.STABLE)
public final class Migration {
    private final Path source;
    private final Clock clock;
    private @Nullable Path log;
    private @Nullable Path target;
    private @Nullable Transformer transformer;
    private String storage = "bbolt";
    private TtlMode ttl = TtlMode.LEASE;
    private Bytes prefix = Bytes.EMPTY;
    private boolean auth;
    private boolean mayOpen;
    private boolean hidden = true;
    private Differences differences = new Differences();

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

    /** Sets the directory of the log, if it is outside the data directory. The new log is inside. */
    public Migration walDir(Path folder) {
        log = folder;
        return this;
    }

    /**
     * Sets another data directory for the new data. The source directory is then not renamed.
     *
     * @param dataDir the directory; must not contain a member
     */
    public Migration target(Path dataDir) {
        target = dataDir;
        return this;
    }

    /**
     * Replaces the conversion of nodes to keys.
     *
     * @param other the transformer; keys with a TTL get no lease then
     */
    public Migration transformer(Transformer other) {
        transformer = other;
        return this;
    }

    /**
     * Selects the storage engine.
     *
     * @param engine name of the engine
     */
    public Migration storage(String engine) {
        storage = engine;
        return this;
    }

    /** Sets the treatment of nodes with a TTL. By default, they get leases. */
    public Migration ttl(TtlMode mode) {
        ttl = mode;
        return this;
    }

    /**
     * Selects the keys to migrate.
     *
     * @param keyPrefix their prefix, with the leading slash; empty for all keys
     */
    public Migration prefix(Bytes keyPrefix) {
        prefix = keyPrefix;
        return this;
    }

    /**
     * Sets whether users and roles are migrated, and with them the authentication of the v2 store. If only the v2 store
     * has authentication enabled, the migration is refused without a call of this method. It is also refused if it
     * would add v2 users or roles to a protected v3 store, or let v3 users of an open store reach protected v2 keys. If
     * both stores are protected, and a v3 user other than root would reach a v2 key, it needs {@code auth(false)}.
     *
     * @param withAuth whether to migrate them; false accepts that the keys lose the protection of v2, but never
     *     disables the authentication of the v3 store
     */
    public Migration auth(boolean withAuth) {
        auth = withAuth;
        mayOpen = !withAuth;
        return this;
    }

    /** Sets whether the nodes whose names begin with an underscore are migrated, as they are by default. */
    public Migration hidden(boolean withHidden) {
        hidden = withHidden;
        return this;
    }

    /**
     * Reads the member and writes the new data.
     *
     * @param progress receives the number of migrated keys periodically
     * @throws dev.quorate.migrate.member.DamagedDataException if the data is incomplete
     * @throws IllegalArgumentException if there is no member, if it runs, if its version has no v2 data, if v2 data
     *     would replace v3 data, if the prefix selects no key, or if {@link #auth} must be set or would widen access
     * @throws IOException if the transformer fails
     */
    public MigrationReport run(LongConsumer progress) throws IOException {
        return resultOfRun(progress).report();
    }

    /** Like {@link #run}, but also returns the counts of the comparison. */
    public MigrationResult resultOfRun(LongConsumer progress) throws IOException {
        String version = DataDir.logVersion(logFolder());
        MemberLog old = read();
        V2Member member = old.member();
        try (MemberImport made =
                MemberImport.create(destination(), storage, old.end().index())) {
            made.setSource(logFolder(), version);
            Conversion conversion = new Conversion(old, settings(), made.store(), clock, progress);
            differences = conversion.differences();
            MemberImport.Identity identity = new MemberImport.Identity(
                    member.memberId(), conversion.clusterId(), member.members(), member.removed());
            return made.finish(identity, old.end(), content -> {
                MigrationResult result = conversion.compare(content);
                MemberImport.requireStopped(logFolder()); // it may have been started meanwhile
                return result;
            });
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
        return resultOfDryRun(progress).report();
    }

    /** Like {@link #dryRun}, but also returns the counts of the comparison. The new store is built in memory. */
    public MigrationResult resultOfDryRun(LongConsumer progress) throws IOException {
        MemberLog old = read();
        try (ImportedStore store = ImportedStore.inMemory()) {
            Conversion conversion = new Conversion(old, settings(), store, clock, progress);
            differences = conversion.differences();
            return conversion.compare(store.content());
        }
    }

    /** Returns what the result of the last run or dry run lacks or changes. */
    @API(status = API.Status.INTERNAL)
    public Differences differences() {
        return differences;
    }

    /**
     * Returns whether the member already has the result of this migration. This holds for a member of Quorate, which
     * keeps v2 keys in its v3 store, unless its old files hold v2 data of etcd, or the settings ask for another
     * directory or for other keys.
     *
     * @return true if there is nothing to do; {@link #run} then refuses the member
     * @throws IllegalArgumentException if there is no member, or if it runs
     */
    public boolean isUnnecessary() {
        boolean keepsAll = target == null && transformer == null && prefix.isEmpty() && ttl != TtlMode.DROP;
        V2Directory found = new V2Directory(source, logFolder());
        return keepsAll && (found.isBeingReplaced() || found.lastSnapshotIndex() == 0);
    }

    private MemberLog read() {
        if (!prefix.isEmpty() && prefix.at(0) != '/') {
            throw new IllegalArgumentException(
                    "the prefix " + KeyText.of(prefix) + " matches no key: v2 keys begin with a slash");
        }
        V2Directory found = new V2Directory(source, logFolder());
        found.requireStopped();
        if (target != null && Files.exists(target.resolve("member"))) {
            throw new IllegalArgumentException("data-dir " + target + " contains a member already");
        }
        MemberImport.requirePossible(destination(), storage);
        return found.read();
    }

    private Path destination() {
        Path given = target;
        return given == null ? source : given;
    }

    private Path logFolder() {
        Path given = log;
        return given == null ? source.resolve("member").resolve("wal") : given;
    }

    private Conversion.Settings settings() {
        TtlMode mode = transformer != null && ttl == TtlMode.LEASE ? TtlMode.KEEP : ttl;
        return new Conversion.Settings(prefix, mode, auth, mayOpen, hidden, transformer);
    }
}
