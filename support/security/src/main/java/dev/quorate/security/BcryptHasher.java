/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.security.PasswordHasher;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

/**
 * bcrypt with the hashes of Go: version {@code 2a}. The key is the password and a zero byte, of which bcrypt uses the
 * first 72 bytes. So a hash of a password of 72 bytes also matches every longer password that starts with it.
 *
 * <p>Source: Go, {@code golang.org/x/crypto/bcrypt}.
 */
final class BcryptHasher implements PasswordHasher {
    private static final int SALT_BYTES = 16;
    private static final String DIGITS = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    /** The groups are the cost, the salt and the checksum. As in Go, the letter of the version has no effect. */
    private static final Pattern HASH =
            Pattern.compile("\\$2[abxy]\\$([0+][4-9]|[12]\\d|3[01])\\$([./\\p{Alnum}]{22})([./\\p{Alnum}]{31})");

    private final SecureRandom random = new SecureRandom();

    @Override
    public Bytes hash(Bytes password, int cost) {
        if (password.length() > PASSWORD_BYTES_MAX) {
            throw new IllegalArgumentException("bcrypt: password length exceeds " + PASSWORD_BYTES_MAX + " bytes");
        }
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        byte[] key = key(password);
        try {
            return Bytes.utf8(OpenBSDBCrypt.generate("2a", key, salt, cost));
        } finally {
            Arrays.fill(key, (byte) 0);
        }
    }

    @Override
    public boolean matches(Bytes password, Bytes hash) {
        Matcher parts = HASH.matcher(hash.toUtf8());
        if (!parts.lookingAt()) { // Go ignores what follows a hash
            return false; // clients can store any bytes as a hash
        }
        String canonical = "$2a$" + parts.group(1).replace('+', '0') + "$" + clearUnusedBits(parts.group(2))
                + clearUnusedBits(parts.group(3));
        byte[] key = key(password);
        try {
            return OpenBSDBCrypt.checkPassword(canonical, key);
        } finally {
            Arrays.fill(key, (byte) 0);
        }
    }

    /** Bouncy Castle compares hashes as text, but some generators set the unused bits of the last Base64 digit. */
    private static String clearUnusedBits(String digits) {
        int last = digits.length() - 1;
        int unused = digits.length() * 6 % Byte.SIZE;
        return digits.substring(0, last) + DIGITS.charAt(DIGITS.indexOf(digits.charAt(last)) & (-1 << unused));
    }

    private static byte[] key(Bytes password) {
        return Arrays.copyOf(password.toArray(), Math.min(password.length(), PASSWORD_BYTES_MAX));
    }
}
