/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tracing;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.text.FailureText;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Observes the answer to an export. The exporter of the SDK tells neither a failure's cause nor rejected spans. */
final class LastAnswer implements ClientInterceptor {
    /** After a failure, the number of rejected spans exceeds that of any batch. */
    record Answer(Status.Code code, long rejectedSpans, String text) {
        static Answer failed(Status status) {
            String text = status.getCause() != null
                    ? FailureText.of(status.getCause())
                    : status.getCode()
                            + (status.getDescription() == null
                                            || status.getDescription().isEmpty()
                                    ? ""
                                    : ": " + status.getDescription());
            return new Answer(status.getCode(), Long.MAX_VALUE, text);
        }

        /** Reads an {@code ExportTraceServiceResponse}, whose field 1 has the number of rejected spans and a text. */
        static Answer parse(Bytes response) {
            long rejected = 0;
            String text = "";
            for (ProtoReader outer = new ProtoReader(response); outer.next(); ) {
                if (outer.field() != 1) {
                    outer.skip();
                    continue;
                }
                for (ProtoReader partial = outer.message(); partial.next(); ) {
                    switch (partial.field()) {
                        case 1 -> rejected = Math.max(0, partial.varint());
                        case 2 -> text = ": " + partial.string();
                        default -> partial.skip();
                    }
                }
            }
            return new Answer(Status.Code.OK, rejected, "the collector rejects spans" + text);
        }
    }

    private volatile Answer last = Answer.failed(Status.DEADLINE_EXCEEDED);

    /** Runs an export, and returns its answer. */
    Answer of(Runnable export) {
        last = Answer.failed(Status.DEADLINE_EXCEEDED);
        export.run();
        return last;
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        Marshaller<A> responses = new Marshaller<>() {
            @Override
            public InputStream stream(A response) {
                return method.streamResponse(response);
            }

            @Override
            public A parse(InputStream stream) {
                try {
                    byte[] response = stream.readAllBytes();
                    last = Answer.parse(Bytes.wrap(response));
                    return method.parseResponse(new ByteArrayInputStream(response));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
        var observed =
                method.toBuilder(method.getRequestMarshaller(), responses).build();
        return new SimpleForwardingClientCall<>(next.newCall(observed, options)) {
            @Override
            public void start(Listener<A> listener, Metadata headers) {
                var observer = new SimpleForwardingClientCallListener<>(listener) {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (!status.isOk()) {
                            last = Answer.failed(status);
                        }
                        super.onClose(status, trailers);
                    }
                };
                super.start(observer, headers);
            }
        };
    }
}
