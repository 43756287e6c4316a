/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.Outboxes;
import dev.quorate.wire.etcdserverpb.RpcProto;
import dev.quorate.wire.rpc.Rpc;
import dev.quorate.wire.rpc.RpcTable;
import dev.quorate.wire.rpc.ServerStreamRpc;
import dev.quorate.wire.rpc.UnaryRpc;
import dev.quorate.wire.v3electionpb.V3ElectionProto;
import dev.quorate.wire.v3lockpb.V3LockProto;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Binds the RPCs of {@link RpcTable} to gRPC calls. */
final class ServiceMethods {
    private final CallAdmission admission;
    private final Executor pool;
    private final CallLog log;
    private final StreamMetrics streams;
    private final Outboxes outboxes;

    private ServiceMethods(
            CallAdmission admission, Executor pool, CallLog log, StreamMetrics streams, Outboxes outboxes) {
        this.outboxes = outboxes;
        this.admission = admission;
        this.pool = pool;
        this.log = log;
        this.streams = streams;
    }

    /**
     * Returns the definitions of all gRPC services of the v3 API.
     *
     * @param admission checks calls and returns the services for them
     * @param pool runs steps that would block an event loop for too long
     * @param log logs slow calls
     * @param streams measures streams
     * @param outboxes counts the unsent responses of long-lived streams
     */
    static List<ServerServiceDefinition> definitions(
            CallAdmission admission, Executor pool, CallLog log, StreamMetrics streams, Outboxes outboxes) {
        ServiceMethods methods = new ServiceMethods(admission, pool, log, streams, outboxes);
        Map<String, List<Rpc>> services = new LinkedHashMap<>();
        for (Rpc rpc : RpcTable.ALL) {
            String service = Objects.requireNonNull(io.grpc.MethodDescriptor.extractFullServiceName(rpc.name()));
            services.computeIfAbsent(service, name -> new ArrayList<>()).add(rpc);
        }
        return services.entrySet().stream()
                .map(service -> methods.define(new Schema(service.getKey()), service.getValue()))
                .toList();
    }

    private ServerServiceDefinition define(Schema service, List<Rpc> rpcs) {
        io.grpc.ServiceDescriptor.Builder descriptor =
                io.grpc.ServiceDescriptor.newBuilder(service.name()).setSchemaDescriptor(service);
        List<ServerMethodDefinition<Bytes, Bytes>> methods =
                rpcs.stream().map(rpc -> define(service, rpc)).toList();
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(definition::addMethod);
        return definition.build();
    }

    private ServerMethodDefinition<Bytes, Bytes> define(Schema service, Rpc rpc) {
        return rpc instanceof UnaryRpc<?, ?> unary
                ? define(service, rpc, UnaryCall.handler(unary, admission, pool, log, streams.sentBytes()))
                : define(service, rpc, streamHandlerOf(rpc));
    }

    private ServerMethodDefinition<Bytes, Bytes> define(
            Schema service, Rpc rpc, ServerCallHandler<Bytes, Bytes> handler) {
        String name = Objects.requireNonNull(io.grpc.MethodDescriptor.extractBareMethodName(rpc.name()));
        MethodType type = switch (rpc.kind()) {
            case UNARY -> UnaryCall.TYPE;
            case SERVER_STREAMING -> MethodType.SERVER_STREAMING;
            case BIDI_STREAMING -> MethodType.BIDI_STREAMING;
        };
        return ServerMethodDefinition.create(
                io.grpc.MethodDescriptor.<Bytes, Bytes>newBuilder()
                        .setType(type)
                        .setFullMethodName(rpc.name())
                        .setRequestMarshaller(admission.requests())
                        .setResponseMarshaller(RawMarshaller.INSTANCE)
                        .setSchemaDescriptor(new MethodSchema(service, name))
                        .build(),
                handler);
    }

    private ServerCallHandler<Bytes, Bytes> streamHandlerOf(Rpc rpc) {
        if (rpc instanceof ServerStreamRpc stream) {
            return new ServerStreamCall.Method(stream, admission, pool);
        } else if (rpc.name().equals(RpcTable.WATCH.name())) {
            return new WatchCall.Method(admission, streams, outboxes);
        } else if (rpc.name().equals(RpcTable.LEASE_KEEP_ALIVE.name())) {
            return new KeepAliveCall.Method(admission, streams, outboxes);
        } else if (rpc.name().equals(RpcTable.OBSERVE.name())) {
            return new ObserveCall.Method(admission, outboxes);
        }
        throw new IllegalArgumentException("no call handler for " + rpc.name());
    }

    /**
     * Schema of a service for gRPC's reflection service. The descriptors are loaded on demand, which shortens a start.
     */
    private record Schema(String name) implements ProtoServiceDescriptorSupplier {
        @Override
        public ServiceDescriptor getServiceDescriptor() {
            return Stream.of(RpcProto.getDescriptor(), V3LockProto.getDescriptor(), V3ElectionProto.getDescriptor())
                    .flatMap(file -> file.getServices().stream())
                    .filter(descriptor -> descriptor.getFullName().equals(name))
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("no .proto file declares service " + name));
        }

        @Override
        public FileDescriptor getFileDescriptor() {
            return getServiceDescriptor().getFile();
        }
    }

    /** Schema of a method for gRPC's reflection service. */
    private record MethodSchema(Schema service, String name) implements ProtoMethodDescriptorSupplier {
        @Override
        public MethodDescriptor getMethodDescriptor() {
            return Objects.requireNonNull(getServiceDescriptor().findMethodByName(name), name);
        }

        @Override
        public ServiceDescriptor getServiceDescriptor() {
            return service.getServiceDescriptor();
        }

        @Override
        public FileDescriptor getFileDescriptor() {
            return service.getFileDescriptor();
        }
    }
}
