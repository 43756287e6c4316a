/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCancelRequest;
import dev.quorate.api.rpc.AuthMethods;
import dev.quorate.api.rpc.ClusterMethods;
import dev.quorate.api.rpc.ElectionMethods;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.LeaseMethods;
import dev.quorate.api.rpc.LockMethods;
import dev.quorate.api.rpc.MaintenanceMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.wire.etcdserverpb.RangeStreamResponse;
import dev.quorate.wire.etcdserverpb.RpcProto;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import dev.quorate.wire.quoratepb.QuorateProto;
import dev.quorate.wire.v3electionpb.V3ElectionProto;
import dev.quorate.wire.v3lockpb.V3LockProto;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the constants that describe the RPCs with etcd's declarations. */
class MethodsTest {
    static final Map<String, MethodDescriptor> DECLARED = Stream.of(
                    RpcProto.getDescriptor(),
                    V3LockProto.getDescriptor(),
                    V3ElectionProto.getDescriptor(),
                    QuorateProto.getDescriptor())
            .flatMap(file -> file.getServices().stream())
            .flatMap(service -> service.getMethods().stream())
            .collect(Collectors.toMap(
                    method -> method.getService().getFullName() + "/" + method.getName(), method -> method));

    /** A value of the model, and the generated message with the same content. */
    private record Sample(@Nullable Object value, Message message) {
        static <T> Sample of(T value, Function<T, Message> generated) {
            return new Sample(value, generated.apply(value));
        }
    }

    static Stream<Field> constants() {
        return Stream.of(
                        AuthMethods.class,
                        ClusterMethods.class,
                        ElectionMethods.class,
                        KvMethods.class,
                        LeaseMethods.class,
                        LockMethods.class,
                        MaintenanceMethods.class,
                        WatchMethods.class)
                .flatMap(holder -> Stream.of(holder.getFields()));
    }

    static Stream<Method<?, ?>> methods() {
        return constants().map(MethodsTest::methodOf);
    }

    private static Method<?, ?> methodOf(Field constant) {
        try {
            return (Method<?, ?>) constant.get(null);
        } catch (IllegalAccessException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }

    private static Method.Kind kindOf(MethodDescriptor method) {
        if (!method.isServerStreaming()) {
            return Method.Kind.UNARY;
        }
        return method.isClientStreaming() ? Method.Kind.BIDI_STREAMING : Method.Kind.SERVER_STREAMING;
    }

    @Test
    void describesEveryDeclaredRpcWithItsKind() {
        assertThat(methods().map(method -> method.name() + " " + method.kind()).distinct())
                .containsExactlyInAnyOrderElementsOf(DECLARED.entrySet().stream()
                        .map(each -> each.getKey() + " " + kindOf(each.getValue()))
                        .toList());
    }

    /** The paths are options in etcd's {@code .proto} files, which ours leave out. etcd has none for RangeStream. */
    @Test
    void hasThePathsOfEtcd() throws IOException {
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream("paths-3.7.1.txt"))) {
            List<String> paths = new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList();

            assertThat(methods().map(method -> method.name() + " " + method.path()))
                    .containsAll(paths);
            assertThat(methods().map(Method::path).distinct())
                    .hasSize(DECLARED.size())
                    .allMatch(path -> path.startsWith("/v3/"));
        }
    }

    @Test
    void repeatsOnlyReadsLoginsAndRenewals() {
        assertThat(methods().filter(Method::idempotent))
                .containsExactlyInAnyOrder(
                        KvMethods.RANGE,
                        KvMethods.RANGE_STREAM,
                        WatchMethods.WATCH,
                        LeaseMethods.KEEP_ALIVE,
                        LeaseMethods.TIME_TO_LIVE,
                        LeaseMethods.LEASES,
                        ClusterMethods.MEMBER_LIST,
                        MaintenanceMethods.ALARM_LIST,
                        MaintenanceMethods.STATUS,
                        MaintenanceMethods.HASH,
                        MaintenanceMethods.HASH_KV,
                        MaintenanceMethods.SNAPSHOT,
                        AuthMethods.STATUS,
                        AuthMethods.AUTHENTICATE,
                        AuthMethods.USER_GET,
                        AuthMethods.USER_LIST,
                        AuthMethods.ROLE_GET,
                        AuthMethods.ROLE_LIST,
                        ElectionMethods.LEADER,
                        ElectionMethods.OBSERVE);
    }

    @ParameterizedTest
    @MethodSource("constants")
    @Tag("slow")
    void encodesAndDecodesLikeTheGeneratedClasses(Field constant) throws ReflectiveOperationException {
        Method<?, ?> method = methodOf(constant);
        MethodDescriptor declared = Objects.requireNonNull(DECLARED.get(method.name()));
        var types = ((ParameterizedType) constant.getGenericType()).getActualTypeArguments();
        Message request = generated(declared.getInputType());
        Message response = generated(declared.getOutputType());

        Seeds.each(values -> {
            compare(method.request(), sample((Class<?>) types[0], request, values));
            compare(method.response(), sample((Class<?>) types[1], response, values));
        });
    }

    private static Message generated(Descriptor type) throws ReflectiveOperationException {
        return (Message) Class.forName("dev.quorate.wire." + type.getFullName())
                .getMethod("getDefaultInstance")
                .invoke(null);
    }

    /** Most messages have a record with a component for each field. Those about keys have other shapes. */
    private static Sample sample(Class<?> type, Message generated, Values values) {
        return switch (generated.getDescriptorForType().getName()) {
            case "RangeRequest" -> Sample.of(values.rangeRequest(), Protos::of);
            case "RangeResponse" -> Sample.of(values.rangeResponse(), Protos::of);
            case "RangeStreamResponse" ->
                Sample.of(
                        lastChunk(values.rangeResponse()),
                        chunk -> RangeStreamResponse.newBuilder()
                                .setRangeResponse(Protos.of(chunk))
                                .build());
            case "PutRequest" -> Sample.of(values.putRequest(), Protos::of);
            case "PutResponse" -> Sample.of(values.putResponse(), Protos::of);
            case "DeleteRangeRequest" -> Sample.of(values.deleteRangeRequest(), Protos::of);
            case "DeleteRangeResponse" -> Sample.of(values.deleteRangeResponse(), Protos::of);
            case "TxnRequest" -> Sample.of(values.txnRequest(), Protos::of);
            case "TxnResponse" -> Sample.of(values.txnResponse(), Protos::of);
            case "WatchRequest" -> Sample.of(new WatchCancelRequest(values.number()), MethodsTest::cancellation);
            case "WatchResponse" -> Sample.of(values.watchResponse(), Protos::of);
            default ->
                type == Void.class
                        ? new Sample(null, generated)
                        : Sample.of(
                                RecordMessages.random(type.asSubclass(Record.class), values),
                                value -> RecordMessages.message(value, generated));
        };
    }

    /** Only the last chunk of a stream has a header, and its revision is never zero. */
    private static RangeResponse lastChunk(RangeResponse range) {
        return new RangeResponse(
                ResponseHeader.ofRevision(range.header().revision() | 1), range.kvs(), range.more(), range.count());
    }

    private static Message cancellation(WatchCancelRequest cancel) {
        WatchRequest.Builder request = WatchRequest.newBuilder();
        request.getCancelRequestBuilder().setWatchId(cancel.watchId());
        return request.build();
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // the sample has the type of the codec, which may be Void
    private static <T> void compare(Method.Codec<T> codec, Sample sample) {
        Bytes expected = Bytes.wrap(sample.message().toByteArray());

        assertThat(codec.encode((T) sample.value())).isEqualTo(expected);
        assertThat(codec.decode(expected)).isEqualTo(sample.value());
    }
}
