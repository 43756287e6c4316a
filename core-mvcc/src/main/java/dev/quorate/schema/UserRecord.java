/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Row of bucket {@link Buckets#AUTH_USERS}: the message {@code authpb.User}.
 *
 * @param name the name, which is also the key
 * @param password the bcrypt hash; empty if the user has no password
 * @param roles names of the granted roles, sorted
 * @param options an encoded {@code authpb.UserAddOptions}; null for users created by old versions of etcd
 */
@API(status = API.Status.INTERNAL)
public record UserRecord(
        Bytes name,
        Bytes password,
        List<Bytes> roles,
        @Nullable Bytes options) {
    /** Copies the list. */
    public UserRecord {
        roles = List.copyOf(roles);
    }

    /**
     * Returns a copy of this user with other roles.
     *
     * @param granted names of the roles
     */
    public UserRecord withRoles(List<Bytes> granted) {
        return new UserRecord(name, password, granted, options);
    }

    /**
     * Returns whether the user can log in with a certificate only.
     *
     * @param options an encoded {@code authpb.UserAddOptions}, or null
     */
    public static boolean hasNoPassword(@Nullable Bytes options) {
        boolean none = false;
        if (options != null) {
            ProtoReader reader = new ProtoReader(options);
            while (reader.next()) {
                if (reader.field() == 1) {
                    none = reader.bool();
                } else {
                    reader.skip();
                }
            }
        }
        return none;
    }

    /** Encodes the record. */
    public Bytes encode() {
        ProtoWriter writer = new ProtoWriter(128).bytes(1, name).bytes(2, password);
        roles.forEach(role -> writer.bytesAlways(3, role));
        if (options != null) {
            writer.bytesAlways(4, options);
        }
        return writer.toBytes();
    }

    /**
     * Decodes a record.
     *
     * @throws dev.quorate.api.bytes.MalformedProtoException if the message is malformed
     */
    public static UserRecord decode(Bytes bytes) {
        Bytes name = Bytes.EMPTY;
        Bytes password = Bytes.EMPTY;
        List<Bytes> roles = new ArrayList<>();
        Bytes options = null;
        ProtoReader reader = new ProtoReader(bytes);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> name = reader.bytes();
                case 2 -> password = reader.bytes();
                case 3 -> roles.add(reader.bytes());
                case 4 -> options = reader.bytes();
                default -> reader.skip();
            }
        }
        return new UserRecord(name, password, roles, options);
    }

    /** Omits the content, which must not be logged. */
    @Override
    public String toString() {
        return "UserRecord";
    }
}
