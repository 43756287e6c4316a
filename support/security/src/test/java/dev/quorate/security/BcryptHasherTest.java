/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import java.io.IOException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class BcryptHasherTest {
    private static final int COST = 4;

    private final BcryptHasher hasher = new BcryptHasher();

    private static Bytes text(int length) {
        return Bytes.utf8("x".repeat(length));
    }

    @Test
    void readsAHashThatGoWrote() {
        Bytes hash = Bytes.utf8("$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga"); // test data of Go
        assertThat(hasher.matches(Bytes.utf8("allmine"), hash)).isTrue();
        assertThat(hasher.matches(Bytes.utf8("allmin"), hash)).isFalse();
    }

    @Test
    void ignoresWhatFollowsAHash() {
        String hash = hasher.hash(Bytes.utf8("secret"), COST).toUtf8();
        for (String end : new String[] {"\n", "\r\n", " ", "more"}) {
            Bytes stored = Bytes.utf8(hash + end);
            assertThat(hasher.matches(Bytes.utf8("secret"), stored)).as(end).isTrue();
            assertThat(hasher.matches(Bytes.utf8("other"), stored)).as(end).isFalse();
        }
        assertThat(hasher.matches(Bytes.utf8("secret"), Bytes.utf8("\n" + hash)))
                .isFalse();
    }

    @Test
    void ignoresTheVersionLetterAndUnusedBits() {
        char[] hash = hasher.hash(Bytes.utf8("secret"), COST).toUtf8().toCharArray();
        hash[28]++; // the last digit of the salt
        hash[59]++;
        for (char version : new char[] {'a', 'b', 'x', 'y'}) {
            hash[2] = version;
            Bytes stored = Bytes.utf8(new String(hash));
            assertThat(hasher.matches(Bytes.utf8("secret"), stored))
                    .as(stored.toUtf8())
                    .isTrue();
            assertThat(hasher.matches(Bytes.utf8("other"), stored))
                    .as(stored.toUtf8())
                    .isFalse();
        }
    }

    @Test
    void writesHashesInTheFormatOfGo() {
        Bytes hash = hasher.hash(Bytes.utf8("secret"), COST);
        assertThat(hash.toUtf8()).matches("\\$2a\\$04\\$[./A-Za-z0-9]{53}");
        assertThat(hasher.matches(Bytes.utf8("secret"), hash)).isTrue();
        assertThat(hasher.hash(Bytes.utf8("secret"), COST)).isNotEqualTo(hash);
    }

    @Test
    void hashesAnEmptyPassword() {
        Bytes hash = hasher.hash(Bytes.EMPTY, COST);
        assertThat(hasher.matches(Bytes.EMPTY, hash)).isTrue();
        assertThat(hasher.matches(Bytes.utf8("x"), hash)).isFalse();
    }

    /** bcrypt uses 72 bytes, and Go does not limit the password of a login. */
    @Test
    void ignoresTheEndOfLongPasswords() {
        Bytes hash = hasher.hash(text(72), COST);
        assertThat(hasher.matches(text(72), hash)).isTrue();
        assertThat(hasher.matches(text(200), hash)).isTrue();
        assertThat(hasher.matches(text(71), hash)).isFalse();
        assertThat(hasher.matches(text(72), hasher.hash(text(71), COST))).isFalse();
    }

    @Test
    void refusesToHashLongPasswords() {
        assertThatThrownBy(() -> hasher.hash(text(73), COST))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("bcrypt: password length exceeds 72 bytes");
    }

    @Test
    void matchesNothingWhenTheHashIsMalformed() {
        for (String hash : new String[] {"", "x", "$2a$10$short", "$9a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt."}) {
            assertThat(hasher.matches(Bytes.utf8("x"), Bytes.utf8(hash)))
                    .as(hash)
                    .isFalse();
        }
    }

    @Test
    void matchesNothingWhenTheCostIsInvalid() {
        for (String cost : new String[] {"00", "03", "32", "99", "-1", "+1"}) {
            assertThat(hasher.matches(Bytes.utf8("x"), Bytes.utf8("$2a$" + cost + "$" + "a".repeat(53))))
                    .as(cost)
                    .isFalse();
        }
    }

    @Test
    @Timeout(60)
    void mutatedHashesMatchNoOtherPassword() {
        Pattern slow = Pattern.compile("\\$(0[5-9]|\\+[5-9]|[12][0-9]|3[01])");
        Mutations mutations = new Mutations(
                IOException.class, // never thrown
                hash -> {
                    if (!slow.matcher(hash).find(Math.min(1, hash.length()))) {
                        assertThat(hasher.matches(Bytes.utf8("x"), Bytes.wrap(Mutations.bytes(hash))))
                                .isFalse();
                    }
                });

        mutations.slow().checkMutationsOf("$2a$04$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga", "$2y$03$");
    }
}
