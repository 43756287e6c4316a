/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.function.LongUnaryOperator;

/**
 * Translates between the revisions of a new etcd, which begin with 1, and those of a store that began with a jump. The
 * distance never changes, so a further jump shows as a difference. It rewrites only the bytes of revisions and of the
 * lengths around them, so a malformed request stays malformed.
 *
 * @param first the store's first revision
 */
record RevisionShift(long first) {
    static final RevisionShift NONE = new RevisionShift(1);

    private static final int VARINT_BYTES_MAX = 10;
    private static final int LENGTH_BYTES_MAX = 4;

    ByteString request(String method, ByteString message) {
        MethodDescriptor known = ResponseFormat.METHODS.get(method);
        return first == 1 || known == null ? message : rewrite(known.getInputType(), message, this::toStore);
    }

    ByteString response(String method, ByteString message) {
        MethodDescriptor known = ResponseFormat.METHODS.get(method);
        return first == 1 || known == null ? message : rewrite(known.getOutputType(), message, this::toEtcd);
    }

    private long toStore(long revision) {
        return revision <= 0 || revision > Long.MAX_VALUE - first ? revision : revision - 1 + first;
    }

    /** A revision from before the jump becomes a number that etcd never sends. */
    private long toEtcd(long revision) {
        if (revision <= 0) {
            return revision;
        }
        return revision < first ? Long.MIN_VALUE + revision : revision - first + 1;
    }

    /** The first change of users or roles lifts the auth revision from 1 to the jump's target, and in etcd to 2. */
    private long authToEtcd(long revision) {
        return revision <= 1 ? revision : toEtcd(revision) + 1;
    }

    private ByteString rewrite(Descriptor type, ByteString message, LongUnaryOperator shift) {
        CodedInputStream in = message.newCodedInput();
        ByteString result = ByteString.EMPTY;
        int copied = 0;
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                int start = in.getTotalBytesRead();
                if (!in.skipField(tag)) {
                    break;
                }
                FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
                if (field != null && field.getLiteType().getWireType() == WireFormat.getTagWireType(tag)) {
                    ByteString value = rewrite(field, message.substring(start, in.getTotalBytesRead()), shift);
                    result = result.concat(message.substring(copied, start)).concat(value);
                    copied = in.getTotalBytesRead();
                }
            }
        } catch (IOException malformed) {
            return message;
        }
        return result.concat(message.substring(copied));
    }

    private ByteString rewrite(FieldDescriptor field, ByteString value, LongUnaryOperator shift) throws IOException {
        CodedInputStream in = value.newCodedInput();
        String name = field.getName();
        if (field.getType() == FieldDescriptor.Type.MESSAGE) {
            ByteString content = in.readBytes();
            ByteString shifted = rewrite(field.getMessageType(), content, shift);
            boolean kept = shifted.equals(content) || value.size() - content.size() > LENGTH_BYTES_MAX;
            return kept ? value : varint(shifted.size()).concat(shifted);
        } else if (name.equals("authRevision")) {
            return varint(authToEtcd(in.readInt64()));
        }
        boolean revision = name.equals("rev") || name.endsWith("revision");
        return revision && value.size() < VARINT_BYTES_MAX ? varint(shift.applyAsLong(in.readInt64())) : value;
    }

    private static ByteString varint(long number) throws IOException {
        byte[] bytes = new byte[CodedOutputStream.computeInt64SizeNoTag(number)];
        CodedOutputStream.newInstance(bytes).writeInt64NoTag(number);
        return ByteString.copyFrom(bytes);
    }
}
