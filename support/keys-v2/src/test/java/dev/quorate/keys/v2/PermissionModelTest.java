/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.server.embed.EmbeddedMember;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Sends random v2 requests as users with random roles. No request may show or change a key that v3 denies to its user.
 * The oracle is the v3 API of the same member. {@code -Dquorate.seed=N} selects another run.
 */
@Timeout(120)
class PermissionModelTest {
    private static final long SEED = TestSeed.VALUE;
    private static final int USERS = 40;
    private static final int REQUESTS = 60;
    private static final List<String> PATHS =
            List.of("/a", "/a/a", "/a/b", "/a/_h", "/a/a/a", "/a/a/b", "/ab", "/b", "/b/a", "/b/a/b");
    /** A stored value names its key, so that each text shows from which keys it stems. */
    private static final Pattern SECRET = Pattern.compile("secret<([^>]*)>");

    /** The conditional rules. */
    private enum Check {
        FAILED_COMPARISON,
        PREVIOUS_NODE,
        WATCH_EVENT,
        EXPIRY
    }

    private final Tally<Check> tally = new Tally<>(Check.class);
    private final EmbeddedMember member = EmbeddedMember.inMemory().start();
    private final KeySpaceState state = new KeySpaceState(() -> 1_700_000_000_000L, new MemoryShare(1 << 30));
    private final Random random = new Random(SEED);
    private int changes;
    private int shown;
    private int denials;

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void neitherShowsNorChangesKeysThatV3DeniesInAShortRun() {
        check(3, 3);
        assertThat(denials).isPositive();
    }

    @Test
    @Tag("slow")
    void neitherShowsNorChangesKeysThatV3Denies() {
        check(USERS, 5 * USERS);
        assertThat(tally.occurred()).containsExactly(Check.values());
        assertThat(List.of(changes, shown, denials)).allMatch(count -> count > 100);
    }

    /** Adds further users, up to a limit, until each rule has applied. */
    private void check(int users, int usersMax) {
        Auth auth = member.auth();
        auth.userAdd(AuthUserAddRequest.withoutPassword("root")).join();
        auth.userGrantRole("root", "root").join();
        auth.enable().join();
        for (int i = 0; i < users || (i < usersMax && tally.occurred().size() < Check.values().length); i++) {
            String user = "u" + i;
            String about = "seed " + SEED + ", " + addUser(user);
            long first = refill();
            for (int request = 0; request < REQUESTS; request++) {
                if (random.nextInt(6) == 0) {
                    store(one(PATHS));
                }
                checkRequest(user, about);
            }
            checkWatches(user, first, about);
            checkExpiry(user, about);
        }
    }

    private <T> T one(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private List<Permission> addUser(String user) {
        Auth auth = member.auth();
        auth.userAdd(AuthUserAddRequest.withoutPassword(user)).join();
        List<Permission> granted = new ArrayList<>();
        for (int i = 2 + random.nextInt(4); i > 0; i--) {
            String path = one(random.nextBoolean() ? PATHS : List.of("/a", "/b"));
            KeyRange range = one(List.of(
                    KeyRange.single(Bytes.utf8(path)),
                    KeyRange.prefix(Bytes.utf8(path)),
                    KeyRange.prefix(Bytes.utf8(path + "/"))));
            granted.add(new Permission(
                    one(List.of(PermissionType.READ, PermissionType.WRITE, PermissionType.READWRITE)), range));
            auth.roleAdd(user + "-" + i).join();
            auth.roleGrantPermission(user + "-" + i, granted.getLast()).join();
            auth.userGrantRole(user, user + "-" + i).join();
        }
        return granted;
    }

    /** Replaces all keys, and returns the first revision of the new ones. */
    private long refill() {
        long revision = member.kv()
                .deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.EMPTY)))
                .join()
                .header()
                .revision();
        PATHS.stream().filter(path -> random.nextInt(3) == 0).forEach(this::store);
        return revision + 1;
    }

    private void store(String key) {
        member.kv()
                .put(PutRequest.of(Bytes.utf8(key), Bytes.utf8("secret<" + key + ">")))
                .join();
    }

    private KeySpace keysOf(String user) {
        return new KeySpace(((Delegate.Source) member.services()).delegateOf(Caller.embedded(user)), state);
    }

    private Map<String, KeyValue> stored() {
        Map<String, KeyValue> keys = new TreeMap<>();
        member.kv()
                .range(RangeRequest.of(KeyRange.prefix(Bytes.utf8("/"))))
                .join()
                .kvs()
                .forEach(key -> keys.put(key.key().toUtf8(), key));
        return keys;
    }

    /** Asks v3. Both branches of a transaction need permissions, and only the empty one is executed. */
    private boolean v3Permits(String user, RequestOp request) {
        return member.as(user)
                .kv()
                .txn(new TxnRequest(List.of(), List.of(), List.of(request)))
                .handle((done, failure) -> failure == null)
                .join();
    }

    private CompletableFuture<KeyEvent> send(KeySpace keys, int kind, String path, Content content) {
        Condition condition = one(List.of(
                new Condition(Bytes.utf8("guess"), 0),
                new Condition(Bytes.utf8("mine"), 0),
                new Condition(Bytes.EMPTY, 1)));
        return switch (kind) {
            case 0, 1 -> keys.get(random.nextInt(10) == 0 ? "/" : path, random.nextBoolean(), random.nextBoolean());
            case 2 -> keys.set(path, content);
            case 3 -> keys.create(path, content);
            case 4 -> keys.createInOrder(path, content);
            case 5, 6 -> keys.update(path, content);
            case 7 -> keys.compareAndSwap(path, condition, content);
            case 8 -> keys.compareAndDelete(path, condition);
            default -> keys.delete(path, random.nextBoolean(), random.nextBoolean());
        };
    }

    private void checkRequest(String user, String about) {
        int kind = random.nextInt(11);
        String path = one(PATHS);
        Content content = one(List.of(
                Content.of(Bytes.utf8("mine")),
                new Content(Bytes.utf8("mine"), false, 1000L, false),
                new Content(Bytes.EMPTY, false, 1000L, true),
                new Content(Bytes.EMPTY, true, null, false),
                new Content(Bytes.EMPTY, true, 1000L + random.nextInt(2), false)));
        String request = about + ": request " + kind + " for " + path + " with " + content;
        Map<String, KeyValue> before = stored();
        KeySpace keys = keysOf(user);
        try {
            checkShown(user, send(keys, kind, path, content).join(), request);
        } catch (CompletionException e) {
            if (e.getCause() instanceof KeyException known) {
                checkText(user, known.reason(), request);
                if (tally.applies(Check.FAILED_COMPARISON, known.error() == KeyError.COMPARE_FAILED)) {
                    checkReadable(user, path, request);
                }
            } else {
                assertThat(e.getCause()).as(request).hasMessage(EtcdError.PERMISSION_DENIED.text());
                assertThat(stored()).as(request).isEqualTo(before);
                denials++;
            }
        }
        keys.release();
        checkChanges(user, before, request);
    }

    private void checkChanges(String user, Map<String, KeyValue> before, String request) {
        Map<String, KeyValue> after = stored();
        Set<String> keys = new HashSet<>(before.keySet());
        keys.addAll(after.keySet());
        for (String key : keys) {
            if (!Objects.equals(before.get(key), after.get(key))) {
                changes++;
                assertThat(v3Permits(user, DeleteRangeRequest.of(KeyRange.single(Bytes.utf8(key)))))
                        .as("%s has changed %s", request, key)
                        .isTrue();
            }
        }
    }

    private void checkShown(String user, KeyEvent event, String request) {
        Node before = event.prevNode();
        if (before != null && !before.directory() && (before.value() != null || before.modifiedIndex() != 0)) {
            tally.count(Check.PREVIOUS_NODE);
            checkReadable(user, before.key(), request);
        }
        checkShown(user, event.node(), event.action() == Action.GET, request);
    }

    private void checkShown(String user, Node node, boolean read, String request) {
        if (node.value() != null) {
            checkText(user, node.value().toUtf8(), request);
        }
        if (read && !node.directory()) {
            checkReadable(user, node.key(), request);
        }
        node.nodes().forEach(child -> checkShown(user, child, read, request));
    }

    private void checkText(String user, String text, String request) {
        SECRET.matcher(text).results().forEach(found -> checkReadable(user, found.group(1), request));
    }

    private void checkReadable(String user, String key, String request) {
        shown++;
        assertThat(v3Permits(user, RangeRequest.of(Bytes.utf8(key))))
                .as("%s shows %s", request, key)
                .isTrue();
    }

    /** Reads the history of some paths, up to a last change that each watcher receives. */
    private void checkWatches(String user, long first, String about) {
        for (String path : List.of("/a", "/b", one(PATHS))) {
            boolean recursive = random.nextInt(4) > 0;
            String last = recursive ? path + "/last" : path;
            long end = member.kv()
                    .put(PutRequest.of(Bytes.utf8(last), Bytes.EMPTY))
                    .join()
                    .header()
                    .revision();
            CompletableFuture<NodeWatch> opened = keysOf(user).watch(path, recursive, first);
            if (opened.handle((watch, failure) -> failure == null).join()) {
                try (NodeWatch watch = opened.join()) {
                    KeyEvent event;
                    do {
                        event = watch.next().join();
                        tally.count(Check.WATCH_EVENT);
                        checkShown(user, event, about + ": watch of " + path);
                        checkShown(user, event.node(), true, about + ": watch of " + path);
                    } while (event.index() < end);
                }
            }
        }
    }

    /** Lets another user write below the user's directories, and then ends all TTLs that the user has set. */
    private void checkExpiry(String user, String about) {
        KeySpace root = keysOf("root");
        PATHS.forEach(path -> root.set(path + "/late", Content.of(Bytes.EMPTY))
                .handle((done, failure) -> true)
                .join());
        Map<String, KeyValue> before = stored();
        for (long lease : member.leases().leases().join().ids()) {
            member.leases().revoke(lease).handle((done, gone) -> true).join();
        }
        tally.countIf(Check.EXPIRY, !before.equals(stored()));
        checkChanges(user, before, about + ": expiry");
    }
}
