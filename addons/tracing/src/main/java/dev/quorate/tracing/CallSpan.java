/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tracing;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.api.transport.CallTracer;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import org.jspecify.annotations.Nullable;

/** Span of a call. That of a put, a range or a watch has children, which name the keys as those of etcd do. */
final class CallSpan implements CallTracer.Span {
    /** Keys and error texts are cut to this length, which bounds the memory of a span. */
    private static final int TEXT_MAX = 256;

    private final String method;
    private final Span call;
    private final Tracer tracer;
    private final Backlog backlog;
    private @Nullable Span operation;
    private boolean ended;

    CallSpan(String method, Span call, Tracer tracer, Backlog backlog) {
        this.method = method;
        this.call = call;
        this.tracer = tracer;
        this.backlog = backlog;
    }

    @Override
    public synchronized void received(Bytes request) {
        try {
            if (operation == null && !ended) {
                describe(request);
            }
        } catch (MalformedProtoException e) {
            // the handler refuses the request, and that ends the span
        }
    }

    private void describe(Bytes request) {
        if (method.equals(KvMethods.PUT.name())) {
            operation =
                    child("put", "key", KvMethods.PUT.request().decode(request).key());
        } else if (method.equals(KvMethods.RANGE.name())) {
            RangeRequest range = KvMethods.RANGE.request().decode(request);
            operation = child("range", "range_begin", range.range().key())
                    .setAttribute("range_end", textOf(range.range().end()))
                    .setAttribute("rev", range.revision())
                    .setAttribute("limit", range.limit())
                    .setAttribute("count_only", range.countOnly())
                    .setAttribute("keys_only", range.keysOnly());
        } else if (method.equals(WatchMethods.WATCH.name())
                && WatchMethods.WATCH.request().decode(request) instanceof WatchCreateRequest watch) {
            backlog.end(child("watch", "key", watch.range().key()) // at once: a stream has any number of watchers
                    .setAttribute("range_end", textOf(watch.range().end()))
                    .setAttribute("start_rev", watch.startRevision())
                    .setAttribute("progress_notify", watch.progressNotify())
                    .setAttribute("prev_kv", watch.prevKv())
                    .setAttribute("fragment", watch.fragment()));
        }
    }

    private Span child(String name, String attribute, Bytes key) {
        return tracer.spanBuilder(name)
                .setParent(Context.root().with(call))
                .setAttribute(attribute, textOf(key))
                .startSpan();
    }

    private static String textOf(Bytes key) {
        return key.slice(0, Math.min(key.length(), TEXT_MAX)).toUtf8();
    }

    @Override
    public synchronized void end(StatusCode code, String description) {
        if (ended) {
            return;
        }
        ended = true;
        call.setAttribute("rpc.response.status_code", code == StatusCode.CANCELED ? "CANCELLED" : code.name());
        String error = description.substring(0, Math.min(description.length(), TEXT_MAX));
        switch (code) {
            case UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS ->
                call.setStatus(io.opentelemetry.api.trace.StatusCode.ERROR, error);
            default -> {} // the other codes are no fault of the server
        }
        if (operation != null) {
            if (code != StatusCode.OK) {
                operation.addEvent(
                        "exception",
                        Attributes.builder().put("exception.message", error).build());
            }
            backlog.end(operation);
        }
        backlog.end(call);
    }
}
