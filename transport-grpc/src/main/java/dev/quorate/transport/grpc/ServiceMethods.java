/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.Outboxes;
import dev.quorate.wire.rpc.Rpc;
import dev.quorate.wire.rpc.RpcTable;
import dev.quorate.wire.rpc.ServerStreamRpc;
import dev.quorate.wire.rpc.UnaryRpc;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;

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
                .map(service -> methods.define(service.getKey(), service.getValue()))
                .toList();
    }

    private ServerServiceDefinition define(String service, List<Rpc> rpcs) {
        io.grpc.ServiceDescriptor.Builder descriptor =
                io.grpc.ServiceDescriptor.newBuilder(service).setSchemaDescriptor(new Schema(rpcs.get(0)));
        List<ServerMethodDefinition<Bytes, Bytes>> methods =
                rpcs.stream().map(this::define).toList();
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(definition::addMethod);
        return definition.build();
    }

    private ServerMethodDefinition<Bytes, Bytes> define(Rpc rpc) {
        MethodType type = switch (rpc.method().kind()) {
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
                        .setSchemaDescriptor(new Schema(rpc))
                        .build(),
                handlerOf(rpc));
    }

    private ServerCallHandler<Bytes, Bytes> handlerOf(Rpc rpc) {
        if (rpc instanceof UnaryRpc<?, ?> unary) {
            return UnaryCall.handler(unary, admission, pool, log, streams.sentBytes());
        } else if (rpc instanceof ServerStreamRpc<?> stream) {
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

    /** Schema of a method and its service for gRPC's reflection. It is loaded on demand, which shortens a start. */
    private record Schema(Rpc rpc) implements ProtoMethodDescriptorSupplier {
        @Override
        public MethodDescriptor getMethodDescriptor() {
            return rpc.descriptor();
        }

        @Override
        public ServiceDescriptor getServiceDescriptor() {
            return rpc.descriptor().getService();
        }

        @Override
        public FileDescriptor getFileDescriptor() {
            return rpc.descriptor().getFile();
        }
    }
}
