/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.Outboxes;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.wire.rpc.Rpc;
import dev.quorate.wire.rpc.RpcTable;
import dev.quorate.wire.rpc.ServerStreamRpc;
import dev.quorate.wire.rpc.UnaryRpc;
import io.grpc.BindableService;
import io.grpc.DecompressorRegistry;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/** Binds the RPCs of {@link RpcTable} to gRPC calls. */
@API(status = API.Status.INTERNAL)
public final class ServiceMethods {
    private final CallAdmission admission;
    private final Executor pool;
    private final CallLog log;
    private final StreamMetrics streams;
    private final Outboxes outboxes;

    private ServiceMethods(Services services, ListenerSettings settings, Metrics metrics, Executor pool) {
        this.pool = pool;
        admission = new CallAdmission(services, settings.messageBytesMax());
        log = new CallLog(settings.monitoring());
        streams = new StreamMetrics(metrics, settings.monitoring().clock());
        outboxes = new Outboxes(
                services.memory().share(MemoryBudget.Use.WATCHES),
                CompletableFuture.delayedExecutor(Outboxes.TICK_MILLIS, TimeUnit.MILLISECONDS, Runnable::run));
    }

    /**
     * Returns the gRPC services of a client port, with their interceptors: the v3 API, health and reflection.
     *
     * @param pool runs steps that would block an event loop for too long
     * @param memory counts the memory of requests
     */
    public static List<ServerServiceDefinition> definitions(
            Services services,
            ListenerSettings settings,
            Metrics metrics,
            Executor pool,
            CallGuard guard,
            ServerInterceptor memory) {
        List<ServerServiceDefinition> definitions =
                new ArrayList<>(new ServiceMethods(services, settings, metrics, pool).defineAll());
        definitions.add(takingBytes(new HealthMethods(services.health())));
        definitions.add(takingBytes(ProtoReflectionServiceV1.newInstance()));
        Inflation inflation = new Inflation(settings.messageBytesMax(), pool);
        LeaderGuard leaders = new LeaderGuard(services.health());
        CallCounters counters = new CallCounters(metrics, guard, settings.monitoring());
        metrics.beforeFirstRead(() -> definitions.stream()
                .flatMap(definition -> definition.getMethods().stream())
                .forEach(method -> counters.prepare(method.getMethodDescriptor())));
        return definitions.stream()
                .map(definition -> ServerInterceptors.intercept(definition, leaders, memory, counters, inflation))
                .toList();
    }

    private static ServerServiceDefinition takingBytes(BindableService service) {
        return ServerInterceptors.useMarshalledMessages(service.bindService(), RawMarshaller.INSTANCE);
    }

    /** Returns the decompressors that a server with these services must have. */
    public static DecompressorRegistry decompressors() {
        return Inflation.DEFERRED;
    }

    /** Returns the handlers for the methods that these services lack. */
    public static HandlerRegistry rejectingOthers(List<ServerServiceDefinition> definitions) {
        return new UnknownMethods(definitions.stream()
                .map(definition -> definition.getServiceDescriptor().getName())
                .collect(Collectors.toSet()));
    }

    /** Prepares an event loop for calls. Must be called before the loop serves connections. */
    public static void openLoop(EventExecutor loop, CallGuard guard) {
        ReplyQueue.open(loop, guard);
    }

    private List<ServerServiceDefinition> defineAll() {
        Map<String, List<Rpc>> services = new LinkedHashMap<>();
        for (Rpc rpc : RpcTable.ALL) {
            String service = Objects.requireNonNull(io.grpc.MethodDescriptor.extractFullServiceName(rpc.name()));
            services.computeIfAbsent(service, name -> new ArrayList<>()).add(rpc);
        }
        return services.entrySet().stream()
                .map(service -> define(service.getKey(), service.getValue()))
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
            case UNARY -> ResponseFrames.UNARY_TYPE;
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
