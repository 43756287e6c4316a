/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.quota;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.problem.QuotaReport.Rule;
import dev.quorate.api.problem.QuotaReport.Usage;
import dev.quorate.mvcc.Change;
import dev.quorate.mvcc.KeySizes;
import dev.quorate.mvcc.KeySizes.Stored;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.RevisionChanges;
import dev.quorate.mvcc.StoreReplacedException;
import dev.quorate.quota.QuotaRules.Limit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the keys and bytes under each prefix that has a quota. Nothing is stored: the usage follows from the store.
 *
 * <p>The index gives the keys of a new account at once, but its bytes must be read from storage. {@link #count} does
 * that page by page, beside the apply thread. It first moves the account's cursor past a page, and then reads the page
 * without the lock. The apply thread adds the changes before the cursor and ignores later ones, so each record counts
 * once, and the sum is a lower bound until the end. Such a count follows a startup, an installed snapshot, a new rule,
 * and a request that has deleted many keys. Meanwhile, a prefix with more than 1,000 keys can exceed its byte limit.
 *
 * <p>Among more than 5,000 children across all rules, only the fullest and those with many keys keep an account, so a
 * report may miss the fullest child. The rest are read on demand. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class PrefixUsage {
    private static final int TOP_CHILDREN = 20;
    private static final int RECENT_REVISIONS = 1 << 18;
    private static final int SIZE_BITS = 24;

    /** Most bytes that the apply thread reads for the deletions of a revision. */
    private static final int DELETED_BYTES_MAX = 16 << 20;

    private final KeySizes sizes;
    private final Bounds bounds;
    private final Map<Bytes, Account> accounts = new ConcurrentHashMap<>();
    private final Set<Account> unfinished = new LinkedHashSet<>();
    private final Map<Bytes, Bytes> searches = new LinkedHashMap<>(); // from a parent to the next key to look at
    private volatile QuotaRules rules = QuotaRules.NONE;
    private long appliedRevision;
    private long changeNumber;
    private long evictionWeight; // of the accounts since the last eviction

    /** Revision and size of recent puts, so that overwriting one of them reads nothing. */
    private long[] recent = {};

    /**
     * Limits of work and memory.
     *
     * @param accounts number of small children that keep an account, if their prefixes are short
     * @param pageKeys most records that are read at once: in a step, on demand, or for the deletions of a revision
     */
    record Bounds(int accounts, int pageKeys) {}

    /** Changed under the lock. */
    private static final class Account {
        final Bytes prefix;
        final long since; // the revision at which its keys were counted
        final Deque<Stored> deleted = new ArrayDeque<>(0); // their sizes are yet to be subtracted
        volatile List<Rule> rules = List.of();
        volatile long keys;
        volatile long bytes;
        volatile int unsubtracted;
        volatile boolean counted;

        @Nullable
        Bytes cursor; // the first key that is not counted; null after the last page

        long lastChange;

        Account(Bytes prefix, long since) {
            this.prefix = prefix;
            this.since = since;
            cursor = prefix;
        }
    }

    private record Page(Account account, List<Stored> added, List<Stored> deleted) {}

    public PrefixUsage(MvccStore store) {
        this(store, new Bounds(10_000, 1000));
    }

    PrefixUsage(MvccStore store, Bounds bounds) {
        this.sizes = new KeySizes(store);
        this.bounds = bounds;
    }

    public QuotaRules rules() {
        return rules;
    }

    /** Replaces the rules. A prefix that still has a rule keeps its count. */
    public synchronized void use(QuotaRules next) {
        rules = next;
        recent = new long[next.all().isEmpty() ? 0 : RECENT_REVISIONS];
        searches.clear();
        next.all().stream().filter(Rule::eachChild).forEach(rule -> searches.put(rule.prefix(), rule.prefix()));
        for (Account account : accounts.values()) {
            account.rules = rulesOf(account.prefix);
            if (account.rules.isEmpty()) {
                close(account);
            }
        }
        try {
            next.all().stream().filter(rule -> !rule.eachChild()).forEach(rule -> open(rule.prefix()));
        } catch (StoreReplacedException e) {
            // A call of restart follows.
        }
    }

    /** Called after a snapshot has replaced the store. */
    public synchronized void restart() {
        accounts.values().forEach(this::close);
        use(rules);
    }

    private List<Rule> rulesOf(Bytes prefix) {
        return rules.limitsOf(prefix).stream()
                .filter(limit -> limit.prefix().equals(prefix))
                .map(Limit::rule)
                .toList();
    }

    private Account open(Bytes prefix) {
        Account account = accounts.get(prefix);
        if (account == null) {
            evictionWeight += weight(prefix);
            if (evictionWeight > bounds.accounts() / 2) {
                evict();
            }
            account = new Account(Bytes.wrap(prefix.toArray()), sizes.store().revision());
            account.rules = rulesOf(prefix);
            account.keys = sizes.count(KeyRange.prefix(prefix), account.since);
            accounts.put(account.prefix, account);
            unfinished.add(account);
        }
        return account;
    }

    private static int weight(Bytes prefix) {
        return 1 + prefix.length() / 256;
    }

    private void evict() {
        List<Account> small = accounts.values().stream()
                .filter(one ->
                        one.keys <= bounds.pageKeys() && one.rules.stream().allMatch(Rule::eachChild))
                .sorted(Comparator.comparingDouble(one -> -ratio(one)))
                .toList();
        long kept = 0;
        for (Account account : small) {
            kept += weight(account.prefix);
            if (kept > bounds.accounts() / 2) {
                close(account);
            }
        }
        evictionWeight = 0;
    }

    private static double ratio(Account account) {
        double ratio = 0;
        for (Rule rule : account.rules) {
            ratio = Math.max(ratio, new Usage(rule, account.prefix, account.keys, account.bytes, false).ratio());
        }
        return ratio;
    }

    private void close(Account account) {
        accounts.remove(account.prefix, account);
        unfinished.remove(account);
    }

    /**
     * Called by the apply thread after it has published changes, before a compaction can remove what they replaced.
     *
     * @return whether {@link #count} has work
     */
    public boolean applied(List<RevisionChanges> revisions) {
        if (rules.all().isEmpty()) {
            return false;
        }
        synchronized (this) {
            for (RevisionChanges revision : revisions) {
                List<Change> changes = revision.changes();
                // Nested transactions can change a key twice in one revision.
                Map<Bytes, Integer> earlier = changes.size() > 1 ? new HashMap<>() : null;
                boolean large = changes.size() > bounds.pageKeys()
                        || (long) changes.size() * sizes.store().recordBytesMax() > DELETED_BYTES_MAX;
                for (Change change : changes) {
                    apply(change, earlier, large);
                }
                appliedRevision = revision.revision();
            }
            return !unfinished.isEmpty();
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // the caller holds the lock
    private void apply(Change change, @Nullable Map<Bytes, Integer> earlier, boolean large) {
        List<Limit> limits = rules.limitsOf(change.key());
        if (limits.isEmpty()) {
            return;
        }
        boolean put = change.type() == EventType.PUT;
        int size = put ? KeySizes.sizeOf(change.record()) : 0;
        Integer own = earlier == null ? null : put ? earlier.put(change.key(), size) : earlier.remove(change.key());
        Stored old = own != null || change.created() ? null : sizes.find(change.key(), change.main() - 1);
        boolean deferred = large && !put;
        int oldSize = own != null ? own : old == null || deferred ? 0 : sizeOf(old);
        if (put && change.sub() == 0 && size < (1 << SIZE_BITS)) {
            recent[(int) (change.main() % RECENT_REVISIONS)] = (lapOf(change.main()) << SIZE_BITS) | size;
        }
        changeNumber++;
        for (Limit limit : limits) {
            Account account = put ? open(limit.prefix()) : accounts.get(limit.prefix());
            if (account == null || change.main() <= account.since || account.lastChange == changeNumber) {
                continue;
            }
            account.lastChange = changeNumber;
            account.keys += (put ? 1 : 0) - (own != null || old != null ? 1 : 0);
            if (account.cursor == null || change.key().compareTo(account.cursor) < 0) {
                account.bytes += size - oldSize;
                if (deferred && old != null) {
                    account.deleted.add(new Stored(Bytes.EMPTY, old.revision(), old.main(), old.sub()));
                    account.unsubtracted++;
                    account.counted = false;
                    unfinished.add(account);
                }
            }
        }
    }

    /** Returns the lap of the ring buffer for a revision, counted from 1. A slot is too small for the revision. */
    private static long lapOf(long revision) {
        return revision / RECENT_REVISIONS + 1;
    }

    private int sizeOf(Stored key) {
        long known = recent[(int) (key.main() % RECENT_REVISIONS)];
        return key.sub() == 0 && (known >>> SIZE_BITS) == lapOf(key.main())
                ? (int) known & ((1 << SIZE_BITS) - 1)
                : sizes.read(key);
    }

    /**
     * Reads one page of records. One thread at a time calls this.
     *
     * @return whether to call it again
     */
    public boolean count() {
        try {
            Page page = nextPage();
            if (page != null) {
                int[] added = page.added().stream().mapToInt(sizes::read).toArray();
                int[] deleted = page.deleted().stream().mapToInt(sizes::read).toArray();
                finish(page.account(), added, deleted);
            }
            return page != null || findChildren();
        } catch (StoreReplacedException e) {
            return false; // a call of restart follows
        }
    }

    private synchronized @Nullable Page nextPage() {
        if (unfinished.isEmpty()) {
            return null;
        }
        Account account = unfinished.iterator().next();
        List<Stored> added = List.of();
        List<Stored> deleted = new ArrayList<>();
        while (deleted.size() < bounds.pageKeys() && !account.deleted.isEmpty()) {
            deleted.add(account.deleted.remove());
        }
        if (account.cursor != null) {
            KeyRange rest =
                    new KeyRange(account.cursor, KeyRange.prefix(account.prefix).end());
            added = sizes.list(rest, Math.max(account.since, appliedRevision), bounds.pageKeys());
            account.cursor = added.size() < bounds.pageKeys()
                    ? null
                    : added.getLast().key().concat(KeyRange.FROM_KEY);
        }
        return new Page(account, added, deleted);
    }

    private synchronized void finish(Account account, int[] added, int[] deleted) {
        if (!unfinished.remove(account)) {
            return; // closed meanwhile
        }
        if (IntStream.concat(IntStream.of(added), IntStream.of(deleted)).anyMatch(size -> size == 0)) {
            close(account); // a compaction was faster
            open(account.prefix);
            return;
        }
        account.bytes += IntStream.of(added).asLongStream().sum()
                - IntStream.of(deleted).asLongStream().sum();
        account.unsubtracted -= deleted.length;
        account.counted = account.cursor == null && account.deleted.isEmpty();
        if (!account.counted) {
            unfinished.add(account); // at the end, so that a small prefix does not wait for a large one
        }
    }

    /** Opens the account of the next child that has keys. Returns false if all were found. */
    private synchronized boolean findChildren() {
        if (searches.isEmpty()) {
            return false;
        }
        Bytes parent = searches.keySet().iterator().next();
        KeyRange rest = new KeyRange(
                Objects.requireNonNull(searches.remove(parent)),
                KeyRange.prefix(parent).end());
        for (Stored key : sizes.list(rest, sizes.store().revision(), bounds.pageKeys() / 10 + 1)) {
            Bytes child = QuotaRules.childOf(parent, key.key());
            if (child != null) {
                open(child);
            }
            searches.put(
                    parent,
                    child == null
                            ? key.key().concat(KeyRange.FROM_KEY)
                            : KeyRange.prefix(child).end());
        }
        return true;
    }

    /** Returns whether {@link #usage} needs no storage. */
    boolean isKnown(Bytes prefix) {
        Account account = accounts.get(prefix);
        return account != null && (account.counted || account.keys > bounds.pageKeys());
    }

    /** Returns an upper bound of a usage. Does not read storage. */
    Usage upperBound(Limit limit) {
        Account account = accounts.get(limit.prefix());
        if (account != null && account.counted) {
            return new Usage(limit.rule(), account.prefix, account.keys, account.bytes, false);
        }
        long keys = sizes.store().count(KeyRange.prefix(limit.prefix()));
        return new Usage(
                limit.rule(), limit.prefix(), keys, keys * sizes.store().recordBytesMax(), true);
    }

    /** Returns a usage. Reads a small prefix from storage unless it is counted. */
    Usage usage(Limit limit) {
        Usage known = upperBound(limit);
        if (!known.counting()) {
            return known;
        }
        if (known.keys() > bounds.pageKeys()) {
            Account account = accounts.get(limit.prefix());
            return new Usage(
                    limit.rule(), limit.prefix(), known.keys(), account == null ? 0 : lowerBound(account), true);
        }
        List<Stored> keys =
                sizes.list(KeyRange.prefix(limit.prefix()), sizes.store().revision(), bounds.pageKeys());
        long bytes = keys.stream().mapToLong(sizes::read).sum();
        return new Usage(limit.rule(), limit.prefix(), keys.size(), bytes, false);
    }

    private synchronized long lowerBound(Account account) {
        return Math.max(
                0, account.bytes - (long) account.unsubtracted * sizes.store().recordBytesMax());
    }

    /** Returns the usage of each prefix that one of these keys counts towards. May read storage. */
    public List<Usage> of(List<Bytes> keys) {
        return keys.stream()
                .flatMap(key -> rules.limitsOf(key).stream())
                .distinct()
                .map(this::usage)
                .toList();
    }

    /** Returns for each rule its prefix, or its fullest children in descending order. Does not read storage. */
    public List<Usage> fullest() {
        Map<Integer, List<Usage>> byLine = new TreeMap<>();
        for (Account account : accounts.values()) {
            boolean counted = account.counted;
            long bytes = counted ? account.bytes : lowerBound(account);
            for (Rule rule : account.rules) {
                if (account.keys > 0 || !rule.eachChild()) {
                    byLine.computeIfAbsent(rule.line(), line -> new ArrayList<>())
                            .add(new Usage(rule, account.prefix, account.keys, bytes, !counted));
                }
            }
        }
        return byLine.values().stream()
                .flatMap(all -> all.stream()
                        .sorted(Comparator.comparingDouble(one -> -one.ratio()))
                        .limit(TOP_CHILDREN))
                .toList();
    }

    int accountCount() {
        return accounts.size();
    }
}
