/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.password;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.security.PasswordHasher;
import dev.quorate.member.runtime.CountedMetrics;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The executor of these tests runs a task only when the test triggers it. */
class PasswordPoolTest {
    private static final Bytes ALICE = Bytes.utf8("alice");
    private static final Bytes BOB = Bytes.utf8("bob");
    private static final String NEAR = "10.0.0.1";
    private static final String FAR = "10.0.0.2";

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<String> hashed = new ArrayList<>();
    private final CountedMetrics metrics = new CountedMetrics();
    private final PasswordPool pool = new PasswordPool(new PlainHasher(), 4, tasks::add, metrics);

    /** The hash of a password is the password itself. */
    private final class PlainHasher implements PasswordHasher {
        @Override
        public Bytes hash(Bytes password, int cost) {
            return Bytes.utf8(cost + ":" + password.toUtf8());
        }

        @Override
        public boolean matches(Bytes password, Bytes hash) {
            hashed.add(password.toUtf8());
            return password.equals(hash);
        }
    }

    private CompletableFuture<Boolean> check(String address, Bytes user, String password, String right) {
        return pool.check(address, user, Bytes.utf8(password), Bytes.utf8(right));
    }

    private void runTasks(int count) {
        for (int i = 0; i < count; i++) {
            tasks.remove().run();
        }
    }

    private double count(String result) {
        return metrics.value("quorate_auth_password_checks_total " + result);
    }

    @Test
    void computesNoHashWhoseCostExceedsTheLimitAndTheConfiguredCost() {
        assertThat(check(NEAR, ALICE, "$2a$31$x", "$2a$31$x")).isCompletedWithValue(false);
        assertThat(check(NEAR, ALICE, "$2y$17$x", "$2y$17$x")).isCompletedWithValue(false);
        assertThat(tasks).isEmpty();

        CompletableFuture<Boolean> atLimit = check(NEAR, ALICE, "$2a$16$x", "$2a$16$x");
        Bytes costly = Bytes.utf8("$2a$17$x");
        CompletableFuture<Boolean> configured =
                new PasswordPool(new PlainHasher(), 17, tasks::add, metrics).check(NEAR, BOB, costly, costly);
        runTasks(2);
        assertThat(atLimit).isCompletedWithValue(true);
        assertThat(configured).isCompletedWithValue(true);
    }

    @Test
    void remembersOnlyCorrectPasswords() {
        assertThat(check(NEAR, ALICE, "right", "right")).isNotDone();
        check(NEAR, ALICE, "wrong", "right");
        runTasks(2);
        assertThat(check(FAR, ALICE, "right", "right")).isCompletedWithValue(true);
        assertThat(check(NEAR, ALICE, "wrong", "right")).isNotDone();
        runTasks(1);
        assertThat(hashed).containsExactly("right", "wrong", "wrong");
        assertThat(count("remembered")).isOne();
        assertThat(count("right")).isOne();
        assertThat(count("wrong")).isEqualTo(2);
    }

    @Test
    void forgetsAPasswordWhenItsUserChanges() {
        check(NEAR, ALICE, "old", "old");
        runTasks(1);
        CompletableFuture<Boolean> afterChange = check(NEAR, ALICE, "old", "new");
        runTasks(1);
        assertThat(afterChange).isCompletedWithValue(false);

        check(NEAR, BOB, "b", "b");
        runTasks(1);
        pool.forget(BOB);
        assertThat(check(NEAR, BOB, "b", "b")).isNotDone();
    }

    @Test
    void sharesAHashBetweenEqualAttemptsOfAnAddress() {
        CompletableFuture<Boolean> first = check(NEAR, ALICE, "wrong", "right");
        CompletableFuture<Boolean> second = check(NEAR, ALICE, "wrong", "right");
        runTasks(1);
        assertThat(first).isCompletedWithValue(false);
        assertThat(second).isCompletedWithValue(false);
        assertThat(tasks).isEmpty();
    }

    @Test
    void hashesACorrectPasswordOnceForAllAddresses() {
        check(NEAR, ALICE, "right", "right");
        CompletableFuture<Boolean> far = check(FAR, ALICE, "right", "right");
        runTasks(2);
        assertThat(far).isCompletedWithValue(true);
        assertThat(hashed).containsExactly("right");
    }

    @Test
    void servesALoginDespiteAFloodFromAnotherAddress() {
        for (int i = 0; i < 2 * PasswordPool.PENDING_MAX; i++) {
            check(NEAR, ALICE, "guess" + i, "right");
        }
        CompletableFuture<Boolean> login = check(FAR, ALICE, "right", "right");
        CompletableFuture<Boolean> other = check(NEAR, BOB, "b", "b");
        runTasks(3);
        assertThat(login).isCompletedWithValue(true);
        assertThat(other).isCompletedWithValue(true);
    }

    @Test
    void failsWhenTooManyHashesArePending() {
        for (int i = 0; i < PasswordPool.PENDING_MAX; i++) {
            assertThat(check(NEAR, ALICE, "guess" + i, "right")).isNotDone();
        }
        assertThatThrownBy(check(NEAR, ALICE, "one more", "right")::join)
                .hasCauseInstanceOf(EtcdException.class)
                .hasMessageContaining("etcdserver: too many requests");
        assertThat(tasks).hasSize(PasswordPool.PENDING_MAX);
        assertThat(count("dropped")).isOne();
    }

    @Test
    void hashesNewPasswords() {
        CompletableFuture<Bytes> hash = pool.hash(NEAR, ALICE, Bytes.utf8("secret"));
        runTasks(1);
        assertThat(hash).isCompletedWithValue(Bytes.utf8("4:secret"));
        assertThatThrownBy(pool.hash(NEAR, ALICE, Bytes.utf8("x".repeat(73)))::join)
                .hasMessageContaining("bcrypt: password length exceeds 72 bytes");
    }

    @Test
    void failsPendingAndNewRequestsAfterStop() {
        CompletableFuture<Boolean> pending = check(NEAR, ALICE, "right", "right");
        pool.stop();
        for (CompletableFuture<Boolean> failed : List.of(pending, check(NEAR, ALICE, "right", "right"))) {
            assertThatThrownBy(failed::join).hasMessageContaining("etcdserver: server stopped");
        }
    }
}
