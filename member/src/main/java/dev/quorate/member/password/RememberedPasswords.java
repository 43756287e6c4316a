/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.password;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.security.PasswordHasher;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.SecureRandom;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Cache of verified passwords, stored as digests with a random key that never leaves the process. A digest covers the
 * stored hash too, so that it no longer matches once the password of the user has changed.
 *
 * <p>Bounded: the user that has not logged in for the longest time is dropped first. Thread-safe.
 */
final class RememberedPasswords {
    private static final String ALGORITHM = "HmacSHA256";
    private static final int KEY_BYTES = 32;

    private final int usersMax;
    private final Key key;

    /** By name of the user, sorted by last use. */
    private final Map<Bytes, Remembered> passwords = new LinkedHashMap<>(16, 0.75f, true);

    private record Remembered(Bytes hash, Bytes digest) {}

    RememberedPasswords(int usersMax) {
        this.usersMax = usersMax;
        byte[] random = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(random);
        key = new SecretKeySpec(random, ALGORITHM);
    }

    /** Returns the digest of a password for a stored hash. Equal digests stand for equal passwords. */
    Bytes digest(Bytes hash, Bytes password) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(key);
            mac.update(ByteBuffer.allocate(Integer.BYTES).putInt(hash.length()).array());
            mac.update(hash.toArray());
            // bcrypt ignores the rest, which may be as large as a request
            mac.update(password.toArray(), 0, Math.min(password.length(), PasswordHasher.PASSWORD_BYTES_MAX));
            return Bytes.wrap(mac.doFinal());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("each Java platform has " + ALGORITHM, e);
        }
    }

    synchronized void add(Bytes user, Bytes hash, Bytes digest) {
        passwords.put(user, new Remembered(hash, digest));
        if (passwords.size() > usersMax) {
            Iterator<?> oldest = passwords.values().iterator();
            oldest.next();
            oldest.remove();
        }
    }

    /** Returns whether a password was verified before. Drops the user if the stored hash has changed since. */
    synchronized boolean contains(Bytes user, Bytes hash, Bytes digest) {
        Remembered remembered = passwords.get(user);
        if (remembered != null && !remembered.hash.equals(hash)) {
            passwords.remove(user);
            return false;
        }
        return remembered != null && remembered.digest.equals(digest);
    }

    synchronized void remove(Bytes user) {
        passwords.remove(user);
    }

    synchronized int size() {
        return passwords.size();
    }
}
