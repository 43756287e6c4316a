/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.BCryptParser;
import at.favre.lib.crypto.bcrypt.IllegalBCryptFormatException;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.security.PasswordHasher;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;

/**
 * bcrypt with the hashes of Go: version {@code 2a}. The key is the password and a zero byte, of which bcrypt uses the
 * first 72 bytes. So a hash of a password of 72 bytes also matches every longer password that starts with it.
 *
 * <p>Source: Go, {@code golang.org/x/crypto/bcrypt}.
 */
final class BcryptHasher implements PasswordHasher {
    private static final int KEY_BYTES_MAX = 72;
    private static final int SALT_BYTES = 16;
    private static final BCryptParser PARSER = BCrypt.Version.VERSION_2A.parser;

    /** The library itself appends the zero byte only to shorter passwords, so this class does it. */
    private static final BCrypt.Version VERSION = new BCrypt.Version(
            new byte[] {'2', 'a'}, true, false, KEY_BYTES_MAX, BCrypt.Version.VERSION_2A.formatter, PARSER);

    private final SecureRandom random = new SecureRandom();
    private final BCrypt.Hasher bcrypt = BCrypt.with(VERSION, random, LongPasswordStrategies.none());

    @Override
    public Bytes hash(Bytes password, int cost) {
        if (password.length() > PASSWORD_BYTES_MAX) {
            throw new IllegalArgumentException("bcrypt: password length exceeds " + PASSWORD_BYTES_MAX + " bytes");
        }
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        byte[] key = key(password);
        try {
            return Bytes.wrap(bcrypt.hash(cost, salt, key));
        } finally {
            Arrays.fill(key, (byte) 0);
        }
    }

    @Override
    public boolean matches(Bytes password, Bytes hash) {
        byte[] key = key(password);
        try {
            BCrypt.HashData expected = PARSER.parse(hash.toArray());
            return MessageDigest.isEqual(
                    expected.rawHash, bcrypt.hashRaw(expected.cost, expected.rawSalt, key).rawHash);
        } catch (IllegalBCryptFormatException | RuntimeException e) {
            return false; // clients can store any bytes as a hash, and the parser does not check the cost
        } finally {
            Arrays.fill(key, (byte) 0);
        }
    }

    private static byte[] key(Bytes password) {
        return Arrays.copyOf(password.toArray(), Math.min(password.length() + 1, KEY_BYTES_MAX));
    }
}
