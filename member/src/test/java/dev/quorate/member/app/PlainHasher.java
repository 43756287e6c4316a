/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.security.PasswordHasher;

/** Fast replacement for bcrypt: the hash is the password itself. */
final class PlainHasher implements PasswordHasher {
    @Override
    public Bytes hash(Bytes password, int cost) {
        return password;
    }

    @Override
    public boolean matches(Bytes password, Bytes hash) {
        return password.equals(hash);
    }
}
