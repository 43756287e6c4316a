/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;

/** Reports on the event loop that bytes of a call arrive, long before gRPC delivers their message. */
final class Arrivals extends ServerStreamTracer {
    static final Factory SERVER = new Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return new Arrivals();
        }
    };

    private static final Context.Key<Arrivals> CURRENT = Context.key("arrivals");

    private Runnable listener = () -> {};

    private Arrivals() {}

    /** Listens to the call that the server is starting. */
    static void onServer(Runnable listener) {
        CURRENT.get().listener = listener;
    }

    static ClientStreamTracer.Factory onClient(Runnable listener) {
        return new ClientStreamTracer.Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                return new ClientStreamTracer() {
                    @Override
                    public void inboundWireSize(long bytes) {
                        listener.run();
                    }
                };
            }
        };
    }

    @Override
    public Context filterContext(Context context) {
        return context.withValue(CURRENT, this);
    }

    @Override
    public void inboundWireSize(long bytes) {
        listener.run();
    }
}
