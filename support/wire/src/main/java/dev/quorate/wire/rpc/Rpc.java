/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.MaintenanceMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.wire.etcdserverpb.RpcProto;
import dev.quorate.wire.quoratepb.QuorateProto;
import dev.quorate.wire.v3electionpb.V3ElectionProto;
import dev.quorate.wire.v3lockpb.V3LockProto;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/** One RPC as a server sees it. Immutable. */
@API(status = API.Status.INTERNAL)
public sealed interface Rpc permits UnaryRpc, ServerStreamRpc, StreamRpc {
    /** Returns the description that servers and clients share. */
    Method<?, ?> method();

    /** Returns the full gRPC name, such as {@code etcdserverpb.KV/Put}. */
    default String name() {
        return method().name();
    }

    /**
     * Returns whether a learner serves at least some requests. If not, it answers {@code NOT_SUPPORTED_FOR_LEARNER}.
     */
    default boolean servedByLearners() {
        return name().equals(KvMethods.RANGE.name())
                || name().equals(MaintenanceMethods.STATUS.name())
                || name().equals(MaintenanceMethods.SNAPSHOT.name());
    }

    /**
     * Returns the declaration in the {@code .proto} files. The first call loads them, which is too slow for a start.
     */
    default MethodDescriptor descriptor() {
        String fullName = name().replace('/', '.');
        return Stream.of(
                        RpcProto.getDescriptor(),
                        V3LockProto.getDescriptor(),
                        V3ElectionProto.getDescriptor(),
                        QuorateProto.getDescriptor())
                .flatMap(file -> file.getServices().stream())
                .flatMap(service -> service.getMethods().stream())
                .filter(declared -> declared.getFullName().equals(fullName))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no .proto file declares " + name()));
    }
}
