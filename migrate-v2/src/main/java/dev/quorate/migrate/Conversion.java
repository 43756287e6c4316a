/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.KeyText;
import dev.quorate.migrate.Differences.Kind;
import dev.quorate.migrate.MigrationReport.Omitted;
import dev.quorate.migrate.MigrationReport.Reason;
import dev.quorate.migrate.member.MemberLog;
import dev.quorate.migrate.store.V2Node;
import dev.quorate.migrate.store.V2Store;
import dev.quorate.server.offline.ImportedStore;
import dev.quorate.server.offline.StoreContent;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Fills a store with the v3 and the v2 data of one member, and compares the result with them. */
final class Conversion {
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int NAMES_MAX = 10;

    private final MemberLog log;
    private final Settings settings;
    private final NewKeys keys;
    private final long v3Keys;
    private final Set<Long> leases;
    private final V2Users users;
    private final boolean closed; // whether the result requires a login
    private final List<Omitted> omitted = new ArrayList<>();
    private final Differences differences = new Differences();

    /**
     * Settings that the result depends on.
     *
     * @param mayOpen whether the result may lack the authentication of the v2 store
     */
    record Settings(
            Bytes prefix,
            TtlMode ttl,
            boolean auth,
            boolean mayOpen,
            boolean hidden,
            @Nullable Transformer transformer) {
        /**
         * Returns the id of the migrated cluster. The settings of etcdctl keep it. Members with different settings get
         * different ids, so that they refuse each other instead of serving different keys.
         */
        long clusterId(long before) {
            if (prefix.isEmpty() && ttl == TtlMode.KEEP && !auth && !hidden && transformer == null) {
                return before;
            }
            CRC32C sum = new CRC32C();
            String options = ttl.name() + " " + auth + " " + hidden + " " + (transformer != null) + " ";
            sum.update(options.getBytes(StandardCharsets.US_ASCII));
            sum.update(ByteBuffer.wrap(prefix.toArray()));
            return before ^ (sum.getValue() << 1 | 1);
        }
    }

    /**
     * Fills a store.
     *
     * @throws IllegalArgumentException if the v2 data would replace data of the v3 API or lose its protection, if a
     *     user would gain protected keys, or if the prefix selects no key
     */
    Conversion(MemberLog log, Settings settings, ImportedStore store, Clock clock, LongConsumer progress)
            throws IOException {
        this.log = log;
        this.settings = settings;
        store.apply(log.v3CommandsAfter(log.database().map(store::copy).orElse(0L)), clock);
        StoreContent before = store.content();
        v3Keys = before.keyCount();
        leases = new HashSet<>(before.leases());
        keys = new NewKeys(before);
        V2Store v2 = log.member().store();
        users = new V2Users(v2, new HashSet<>(before.users()), new HashSet<>(before.roles()));
        refuseWiderAccess(before);
        closed = before.authEnabled() || (users.authEnabled() && settings.auth());
        VisibleNodes nodes = select(v2);
        Transformer transformer = settings.transformer();
        if (transformer == null) {
            long nowNanos = v2.syncedNanos() != 0 ? v2.syncedNanos() : clock.wallMillis() * NANOS_PER_MILLI;
            Leases granted = new Leases(store, leases, nowNanos);
            transformer = new DefaultTransformer(settings.ttl() == TtlMode.LEASE ? granted::of : node -> 0);
        }
        transformer.transform(nodes.selected(), key -> {
            keys.add(key);
            progress.accept(keys.count());
        });
        if (before.authEnabled() && users.authEnabled()) {
            checkV3Users(before);
        }
        keys.writeTo(store, settings.transformer() != null);
        omitted.addAll(nodes.omitted());
        users.conflicts().forEach(name -> differences.add(Kind.CONFLICT, name));
        omitted.addAll(users.migrate(settings.auth(), store));
        for (Omitted each : omitted) {
            if (before.authEnabled() && (each.reason() == Reason.USER || each.reason() == Reason.ROLE)) {
                differences.add(Kind.V2_ACCOUNT, each.name()); // without the advice to add --with-auth
            } else {
                differences.add(each);
            }
        }
        differences.add(Kind.RENUMBERED, keys.renumbered());
        if (before.authEnabled() || users.authEnabled()) {
            differences.add(closed ? Kind.CLOSED : Kind.OPEN, keys.count() + (before.authEnabled() ? 0 : v3Keys));
        }
    }

    /**
     * etcd keeps the users of each API away from the keys of the other. The result has one set of keys, so it must not
     * mix the users if either API was protected. While an API is not, any client can create a user with the role root
     * there. Roles count too, since a v3 user of an early etcd keeps the name of a deleted role.
     */
    private void refuseWiderAccess(StoreContent before) {
        if (before.authEnabled()) {
            if (settings.auth() && !users.names().isEmpty()) {
                throw new IllegalArgumentException("the v3 store has authentication enabled, and --with-auth would let"
                        + " these users and roles of the v2 store reach its keys: " + some(users.names())
                        + "; nothing was changed. Migrate without --with-auth, which keeps the authentication and the"
                        + " users of v3. Then create those that you need with \"quoratectl user add\" and"
                        + " \"quoratectl role add\"");
            }
        } else if (users.authEnabled() && !settings.auth() && !settings.mayOpen()) {
            throw new IllegalArgumentException("the v2 store has authentication enabled, and the result would be open"
                    + " to every client; nothing was changed. Add --with-auth to keep authentication, users and roles,"
                    + " or --with-auth=false to migrate without them");
        } else if (users.authEnabled() && settings.auth() && !before.users().isEmpty()) {
            throw new IllegalArgumentException("only the v2 store has authentication enabled, and these users of the"
                    + " v3 store could reach its keys: " + some(before.users()) + "; nothing was changed. Start etcd,"
                    + " delete them with \"ETCDCTL_API=3 etcdctl user delete\", put any v3 key, stop etcd, and migrate"
                    + " again");
        }
    }

    /** Refuses or reports the v3 users who gain keys that v2 protected. No store can keep a key from the user root. */
    private void checkV3Users(StoreContent before) {
        List<String> gaining = before.usersWith(keys::anyIn);
        List<String> others =
                gaining.stream().filter(name -> !name.equals("root")).toList();
        if (!others.isEmpty() && !settings.mayOpen()) {
            throw new IllegalArgumentException("the roles of these v3 users would also apply to keys that v2"
                    + " protected: " + some(others) + "; nothing was changed. Start etcd, revoke those roles or"
                    + " permissions, stop etcd, and migrate again. Or accept that access with --with-auth=false, which"
                    + " keeps the authentication of v3 enabled");
        }
        gaining.forEach(name -> differences.add(Kind.V3_USER, name));
    }

    private static String some(Collection<String> names) {
        List<String> first = names.stream()
                .sorted()
                .limit(NAMES_MAX)
                .map(name -> KeyText.of(Bytes.utf8(name)))
                .toList();
        return String.join(", ", first) + (names.size() > NAMES_MAX ? ", ..." : "");
    }

    private VisibleNodes select(V2Store v2) {
        VisibleNodes nodes = new VisibleNodes(settings.prefix(), settings.ttl(), settings.hidden(), differences);
        V2Node root = v2.find(V2Store.KEYS);
        if (root != null) {
            nodes.add(root);
        }
        if (settings.prefix().length() > 1 && nodes.selected().stream().allMatch(V2Node::isDirectory)) {
            throw new IllegalArgumentException("the prefix " + KeyText.of(settings.prefix())
                    + " matches no key to migrate; nothing was changed. A prefix has no wildcards, --with-hidden=false leaves out"
                    + " hidden keys, and --ttl=drop leaves out keys with a TTL");
        }
        return nodes;
    }

    Differences differences() {
        return differences;
    }

    long clusterId() {
        return settings.clusterId(log.member().clusterId());
    }

    /**
     * Compares a store with the source.
     *
     * @throws StorageException if they differ
     */
    MigrationResult compare(StoreContent result) {
        long expected = v3Keys + keys.requireIn(result);
        if (result.keyCount() != expected) {
            throw mismatch("it has " + result.keyCount() + " keys instead of " + expected);
        }
        if (!result.leases().equals(leases)
                || !result.users().equals(users.userNames())
                || !result.roles().equals(users.roleNames())) {
            throw mismatch("it has other leases, users or roles");
        }
        if (result.authEnabled() != closed) {
            throw mismatch("its authentication is " + (closed ? "disabled" : "enabled"));
        }
        return new MigrationResult(
                new MigrationReport(keys.count(), log.member().store().index(), omitted, false),
                new MigrationResult.Counts(
                        expected,
                        keys.count(),
                        v3Keys,
                        leases.size(),
                        result.users().size(),
                        result.roles().size()),
                clusterId(),
                log.end().index(),
                result.hash(),
                log.unconfirmedEntries());
    }

    static StorageException mismatch(String difference) {
        return new StorageException(
                "the new store differs from its source: " + difference + "; the old data is unchanged", null);
    }
}
