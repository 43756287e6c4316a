/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.AuthMessages;
import dev.quorate.api.model.Permission;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Row of bucket {@link Buckets#AUTH_ROLES}: the message {@code authpb.Role}.
 *
 * @param name the name, which is also the key
 * @param permissions permissions of the role, sorted by first key
 */
@API(status = API.Status.INTERNAL)
public record RoleRecord(Bytes name, List<Permission> permissions) {
    /** Copies the list. */
    public RoleRecord {
        permissions = List.copyOf(permissions);
    }

    /** Encodes the record. */
    public Bytes encode() {
        ProtoWriter writer = new ProtoWriter(128).bytes(1, name);
        permissions.forEach(permission -> AuthMessages.write(writer, 2, permission));
        return writer.toBytes();
    }

    /**
     * Decodes a record.
     *
     * @throws dev.quorate.api.bytes.MalformedProtoException if the message is malformed
     */
    public static RoleRecord decode(Bytes bytes) {
        Bytes name = Bytes.EMPTY;
        List<Permission> permissions = new ArrayList<>();
        ProtoReader reader = new ProtoReader(bytes);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> name = reader.bytes();
                case 2 -> permissions.add(AuthMessages.permission(reader.message()));
                default -> reader.skip();
            }
        }
        return new RoleRecord(name, permissions);
    }
}
