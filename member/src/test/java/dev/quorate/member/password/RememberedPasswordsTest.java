/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.password;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import org.junit.jupiter.api.Test;

class RememberedPasswordsTest {
    private static final Bytes ALICE = Bytes.utf8("alice");
    private static final Bytes HASH = Bytes.utf8("$2a$10$first");
    private static final Bytes NEW_HASH = Bytes.utf8("$2a$10$other");

    private final RememberedPasswords passwords = new RememberedPasswords(2);

    private void add(Bytes user, String password) {
        passwords.add(user, HASH, passwords.digest(HASH, Bytes.utf8(password)));
    }

    private boolean contains(Bytes user, Bytes hash, String password) {
        return passwords.contains(user, hash, passwords.digest(hash, Bytes.utf8(password)));
    }

    @Test
    void acceptsOnlyTheSamePasswordOfTheSameUser() {
        add(ALICE, "secret");
        assertThat(contains(ALICE, HASH, "secret")).isTrue();
        assertThat(contains(ALICE, HASH, "secre")).isFalse();
        assertThat(contains(Bytes.utf8("bob"), HASH, "secret")).isFalse();
    }

    @Test
    void dropsAUserWhoseStoredHashHasChanged() {
        add(ALICE, "secret");
        assertThat(contains(ALICE, NEW_HASH, "secret")).isFalse();
        assertThat(passwords.size()).isZero();
    }

    @Test
    void dropsTheUserThatWasUnusedForTheLongestTime() {
        add(ALICE, "a");
        add(Bytes.utf8("bob"), "b");
        assertThat(contains(ALICE, HASH, "a")).isTrue();
        add(Bytes.utf8("carol"), "c");
        assertThat(passwords.size()).isEqualTo(2);
        assertThat(contains(ALICE, HASH, "a")).isTrue();
        assertThat(contains(Bytes.utf8("bob"), HASH, "b")).isFalse();
    }

    @Test
    void usesAnotherKeyInEachProcess() {
        Bytes password = Bytes.utf8("secret");
        assertThat(new RememberedPasswords(1).digest(HASH, password)).isNotEqualTo(passwords.digest(HASH, password));
    }

    /** As bcrypt does: otherwise a password with a longer end would need a hash for each login. */
    @Test
    void ignoresTheEndOfLongPasswords() {
        add(ALICE, "x".repeat(72));
        assertThat(contains(ALICE, HASH, "x".repeat(1000))).isTrue();
        assertThat(contains(ALICE, HASH, "x".repeat(71))).isFalse();
    }
}
