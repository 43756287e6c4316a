/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Creates random records of the API, and generated messages with the same values.
 *
 * <p>Components and fields are matched by name, so that a codec with a wrong field number does not pass.
 */
final class RecordMessages {
    /** Component names that differ from field names by more than case, underscores and a unit at the end. */
    private static final Map<String, String> RENAMED = Map.ofEntries(
            Map.entry("learner", "islearner"),
            Map.entry("downgrade", "downgradeinfo"),
            Map.entry("end", "rangeend"),
            Map.entry("ids", "leases"),
            Map.entry("LeaderKey.revision", "rev"),
            Map.entry("nopassword", "options"),
            Map.entry("permission", "perm"),
            Map.entry("permissions", "perm"),
            Map.entry("Permission.type", "permtype"),
            Map.entry("AuthUserRevokeRoleRequest.user", "name"),
            Map.entry("AuthRoleGetRequest.name", "role"),
            Map.entry("AuthRoleDeleteRequest.name", "role"),
            Map.entry("AuthRoleGrantPermissionRequest.role", "name"),
            Map.entry("AuthUserGetResponse.names", "roles"),
            Map.entry("AuthUserListResponse.names", "users"),
            Map.entry("AuthRoleListResponse.names", "roles"));

    private RecordMessages() {}

    static <T extends Record> T random(Class<T> type, Values values) {
        RecordComponent[] components = type.getRecordComponents();
        Class<?>[] types =
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        Object[] arguments = Arrays.stream(components)
                .map(component -> random(component.getAnnotatedType(), values))
                .toArray();
        try {
            return type.getDeclaredConstructor(types).newInstance(arguments);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }

    private static @Nullable Object random(AnnotatedType type, Values values) {
        return type.isAnnotationPresent(Nullable.class) && values.truth() ? null : random(type.getType(), values);
    }

    private static Object random(Type type, Values values) {
        if (type instanceof ParameterizedType list) {
            return values.list(4, () -> random(list.getActualTypeArguments()[0], values));
        } else if (type == long.class || type == Long.class) {
            return values.number();
        } else if (type == int.class) {
            return (int) values.number();
        } else if (type == boolean.class) {
            return values.truth();
        } else if (type == String.class) {
            return values.text();
        } else if (type == Bytes.class) {
            return values.bytes();
        }
        Class<?> other = (Class<?>) type;
        if (other.isEnum()) {
            List<?> known = Arrays.stream(other.getEnumConstants())
                    .filter(constant -> !constant.toString().equals("UNRECOGNIZED"))
                    .toList();
            return known.get(values.below(known.size()));
        }
        return random(other.asSubclass(Record.class), values);
    }

    static Message message(Record source, Message type) {
        return fill(source, type.newBuilderForType()).build();
    }

    private static Message.Builder fill(Record source, Message.Builder target) {
        for (RecordComponent component : source.getClass().getRecordComponents()) {
            Object value = valueOf(component, source);
            if (value instanceof KeyRange range) {
                fill(range, target); // etcd has no message for a range, but two fields
            } else if (value != null) {
                FieldDescriptor field = fieldOf(component.getName(), target.getDescriptorForType());
                if (value instanceof List<?> list) {
                    list.forEach(element -> target.addRepeatedField(field, convert(element, field, target)));
                } else {
                    target.setField(field, convert(value, field, target));
                }
            }
        }
        return target;
    }

    private static @Nullable Object valueOf(RecordComponent component, Record source) {
        try {
            return component.getAccessor().invoke(source);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }

    private static FieldDescriptor fieldOf(String component, Descriptor message) {
        String plain = component.toLowerCase(Locale.ROOT);
        String renamed = RENAMED.getOrDefault(message.getName() + "." + plain, RENAMED.getOrDefault(plain, plain));
        return message.getFields().stream()
                .filter(field -> {
                    String name = field.getName().replace("_", "").toLowerCase(Locale.ROOT);
                    return renamed.equals(name) || renamed.equals(name + "seconds") || renamed.equals(name + "bytes");
                })
                .findFirst()
                .orElseThrow(() -> new AssertionError(message.getName() + " has no field for " + component));
    }

    private static Object convert(Object value, FieldDescriptor field, Message.Builder target) {
        if (value instanceof Bytes bytes) {
            return ByteString.copyFrom(bytes.toArray());
        } else if (value instanceof Enum<?> constant) {
            return field.getEnumType().getValues().stream()
                    .filter(each -> isNameOf(each, constant))
                    .findFirst()
                    .orElseThrow();
        } else if (value instanceof Record nested) {
            return fill(nested, target.newBuilderForField(field)).build();
        } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            // a message that contains only this number
            Message.Builder single = target.newBuilderForField(field);
            return single.setField(Objects.requireNonNull(field.getMessageType().findFieldByNumber(1)), value)
                    .build();
        }
        return value;
    }

    private static boolean isNameOf(EnumValueDescriptor value, Enum<?> constant) {
        return value.getName().equals(constant.name().replace("_", ""));
    }
}
