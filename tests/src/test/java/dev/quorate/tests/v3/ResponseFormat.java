/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.quorate.wire.etcdserverpb.RpcProto;
import dev.quorate.wire.v3electionpb.V3ElectionProto;
import dev.quorate.wire.v3lockpb.V3LockProto;
import io.grpc.Status;
import io.grpc.health.v1.HealthProto;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32;

/**
 * Formats responses for comparison. Ids, terms, times, sizes and ports may differ between two servers; only their
 * presence is compared. Lists without a defined order are sorted.
 */
final class ResponseFormat {
    static final String ERROR = "ERROR ";

    private static final int LONG_VALUE = 500;

    static final Map<String, MethodDescriptor> METHODS = methods();
    private static final Set<String> SERVER_SPECIFIC_FIELDS = Set.of(
            "cluster_id",
            "member_id",
            "raft_term",
            "ID",
            "memberID",
            "dbSize",
            "dbSizeInUse",
            "leader",
            "raftIndex",
            "raftTerm",
            "raftAppliedIndex");

    private ResponseFormat() {}

    private static Map<String, MethodDescriptor> methods() {
        Map<String, MethodDescriptor> methods = new HashMap<>();
        for (FileDescriptor file : List.of(
                RpcProto.getDescriptor(),
                V3LockProto.getDescriptor(),
                V3ElectionProto.getDescriptor(),
                HealthProto.getDescriptor())) {
            for (ServiceDescriptor service : file.getServices()) {
                service.getMethods()
                        .forEach(method -> methods.put(service.getFullName() + "/" + method.getName(), method));
            }
        }
        return methods;
    }

    /** Combines the messages and the status of a call. */
    static StepResult of(String method, List<ByteString> parts, Status status) {
        StringBuilder text = new StringBuilder(256);
        List<Message> messages = new ArrayList<>(parts.size());
        if (!status.isOk()) {
            text.append(error(status)).append('\n');
        }
        MethodDescriptor kind = METHODS.get(method);
        for (ByteString part : parts) {
            if (kind == null) {
                text.append("bytes ").append(TextFormat.escapeBytes(part)).append('\n');
                continue;
            }
            try {
                DynamicMessage message = DynamicMessage.parseFrom(kind.getOutputType(), part);
                messages.add(message);
                text.append("- ").append(format(method, message));
            } catch (InvalidProtocolBufferException e) {
                text.append("malformed message: ").append(e.getMessage()).append('\n');
            }
        }
        return new StepResult(text.toString(), messages);
    }

    /**
     * Formats an error. The protobuf library for Go randomly uses two methods of spaces in its messages; both become a
     * plain space.
     */
    static String error(Status status) {
        String description = status.getDescription();
        return ERROR + status.getCode() + ": "
                + (description == null ? "" : description.replace('\u00a0', ' ').replace("Â ", " "));
    }

    private static String format(String method, Message message) {
        Message comparable = switch (method) {
            case Call.LEASE_TIME_TO_LIVE -> timeToLive(message);
            case Call.LEASE_LEASES -> sorted(message, "leases", Comparator.comparing(lease -> text((Message) lease)));
            case Call.HASH -> masked(message, Set.of("hash"));
            case Call.STATUS, Call.ALARM -> serverFieldsMasked(message);
            case Call.MEMBER_LIST -> serverFieldsMasked(message);
            case Call.AUTHENTICATE -> withoutToken(message);
            default -> message;
        };
        String text = text(withoutIds(comparable));
        return switch (method) {
            case Call.MEMBER_LIST -> text.replaceAll(":\\d+\"", ":PORT\"");
            case Call.STATUS -> text.replaceAll("memberID:\\d+ +", "memberID:ID ");
            default -> text;
        };
    }

    /** Formats a message. Long values are replaced by their length and hash. */
    static String text(Message message) {
        return TextFormat.printer().printToString((Message) shortened(message));
    }

    /** Shortens a message or the value of a field before it is printed, which would take most of the test's time. */
    private static Object shortened(Object value) {
        if (value instanceof ByteString bytes && bytes.size() >= LONG_VALUE) {
            CRC32 hash = new CRC32();
            bytes.asReadOnlyByteBufferList().forEach(hash::update);
            return ByteString.copyFromUtf8("LENGTH " + bytes.size() + " HASH " + Long.toHexString(hash.getValue()));
        }
        if (value instanceof List<?> items) {
            return items.stream().map(ResponseFormat::shortened).toList();
        }
        if (value instanceof Message message && message.getSerializedSize() >= LONG_VALUE) {
            Message.Builder builder = message.toBuilder();
            message.getAllFields().forEach((field, item) -> builder.setField(field, shortened(item)));
            return builder.build();
        }
        return value;
    }

    /** Masks a token, which is random. */
    private static Message withoutToken(Message message) {
        FieldDescriptor token = message.getDescriptorForType().findFieldByName("token");
        return message.hasField(token)
                ? message.toBuilder().setField(token, "TOKEN").build()
                : message;
    }

    private static Message timeToLive(Message message) {
        FieldDescriptor ttl = message.getDescriptorForType().findFieldByName("TTL");
        Message sorted = sorted(message, "keys", Comparator.comparing(key -> TextFormat.escapeBytes((ByteString) key)));
        long left = (Long) message.getField(ttl);
        return sorted.toBuilder().setField(ttl, Math.min(left, 1)).build();
    }

    private static Message sorted(Message message, String field, Comparator<Object> order) {
        FieldDescriptor descriptor = message.getDescriptorForType().findFieldByName(field);
        List<Object> values = new ArrayList<>((List<?>) message.getField(descriptor));
        values.sort(order);
        Message.Builder builder = message.toBuilder().clearField(descriptor);
        values.forEach(value -> builder.addRepeatedField(descriptor, value));
        return builder.build();
    }

    /** Masks ids and terms in the header. */
    static Message withoutIds(Message message) {
        FieldDescriptor header = message.getDescriptorForType().findFieldByName("header");
        FieldDescriptor nested = message.getDescriptorForType().findFieldByName("range_response");
        if (nested != null && message.hasField(nested)) {
            return message.toBuilder()
                    .setField(nested, withoutIds((Message) message.getField(nested)))
                    .build();
        }
        return header == null || !message.hasField(header)
                ? message
                : message.toBuilder()
                        .setField(header, masked((Message) message.getField(header), SERVER_SPECIFIC_FIELDS))
                        .build();
    }

    private static Message serverFieldsMasked(Message message) {
        Message.Builder builder = masked(message, SERVER_SPECIFIC_FIELDS).toBuilder();
        for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
            FieldDescriptor field = entry.getKey();
            if (field.isRepeated() && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                builder.clearField(field);
                ((List<?>) entry.getValue())
                        .forEach(item ->
                                builder.addRepeatedField(field, masked((Message) item, SERVER_SPECIFIC_FIELDS)));
            }
        }
        return builder.build();
    }

    /** Replaces each non-zero number in the named fields by 1. */
    private static Message masked(Message message, Set<String> names) {
        Message.Builder builder = message.toBuilder();
        for (FieldDescriptor field : message.getAllFields().keySet()) {
            if (names.contains(field.getName())) {
                builder.setField(field, field.getJavaType() == FieldDescriptor.JavaType.INT ? (Object) 1 : (Object) 1L);
            }
        }
        return builder.build();
    }
}
