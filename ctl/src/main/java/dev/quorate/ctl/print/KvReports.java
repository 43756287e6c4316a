/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.ResponseMessages;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.model.WatchResponse;
import org.apiguardian.api.API;

/** Reports of responses with keys. */
@API(status = API.Status.INTERNAL)
public final class KvReports {
    private KvReports() {}

    /** Returns the report of a response to a read. */
    public static Report of(RangeResponse response) {
        return new Range(response);
    }

    public static Report of(PutResponse response) {
        return new Put(response);
    }

    /** Returns the report of a response to a deletion. */
    public static Report of(DeleteRangeResponse response) {
        return new Delete(response);
    }

    /** Returns the report of a response to a transaction. */
    public static Report of(TxnResponse response) {
        return new Txn(response);
    }

    /** Returns the report of events. */
    public static Report of(WatchResponse response) {
        return new Watch(response);
    }

    private static final class Range extends Report {
        private final RangeResponse response;

        Range(RangeResponse response) {
            this.response = response;
        }

        @Override
        void simple(Simple out) {
            response.kvs().forEach(out::keyValue);
        }

        @Override
        void fields(Fields out) {
            out.header(response.header());
            response.kvs().forEach(kv -> out.keyValue("", kv));
            out.line("More", String.valueOf(response.more())).line("Count", response.count());
        }

        @Override
        void json(Json out, boolean hex) {
            out.open("{")
                    .header(response.header())
                    .keyValues("kvs", response.kvs())
                    .bool("more", response.more())
                    .number("count", response.count())
                    .close("}");
        }

        @Override
        void protobuf(ProtoWriter out) {
            ResponseMessages.write(out, response);
        }
    }

    private static final class Put extends Report {
        private final PutResponse response;

        Put(PutResponse response) {
            this.response = response;
        }

        @Override
        void simple(Simple out) {
            out.line("OK");
            if (response.prevKv() != null) {
                out.keyValue(response.prevKv());
            }
        }

        @Override
        void fields(Fields out) {
            out.header(response.header());
            if (response.prevKv() != null) {
                out.keyValue("Prev", response.prevKv());
            }
        }

        @Override
        void json(Json out, boolean hex) {
            out.open("{").header(response.header());
            if (response.prevKv() != null) {
                out.name("prev_kv").keyValue(response.prevKv());
            }
            out.close("}");
        }

        @Override
        void protobuf(ProtoWriter out) {
            ResponseMessages.write(out, response);
        }
    }

    private static final class Delete extends Report {
        private final DeleteRangeResponse response;

        Delete(DeleteRangeResponse response) {
            this.response = response;
        }

        @Override
        void simple(Simple out) {
            out.line(Long.toString(response.deleted()));
            response.prevKvs().forEach(out::keyValue);
        }

        @Override
        void fields(Fields out) {
            out.header(response.header()).line("Deleted", response.deleted());
            response.prevKvs().forEach(kv -> out.keyValue("Prev", kv));
        }

        @Override
        void json(Json out, boolean hex) {
            out.open("{")
                    .header(response.header())
                    .number("deleted", response.deleted())
                    .keyValues("prev_kvs", response.prevKvs())
                    .close("}");
        }

        @Override
        void protobuf(ProtoWriter out) {
            ResponseMessages.write(out, response);
        }
    }

    private static final class Txn extends Report {
        private final TxnResponse response;

        Txn(TxnResponse response) {
            this.response = response;
        }

        /** Returns the report of an operation, and its name in JSON. */
        private static Named named(ResponseOp op) {
            return switch (op) {
                case RangeResponse range -> new Named("response_range", of(range));
                case PutResponse put -> new Named("response_put", of(put));
                case DeleteRangeResponse delete -> new Named("response_delete_range", of(delete));
                case TxnResponse txn -> new Named("response_txn", of(txn));
            };
        }

        private record Named(String name, Report report) {}

        @Override
        void simple(Simple out) {
            out.line(response.succeeded() ? "SUCCESS" : "FAILURE");
            for (ResponseOp op : response.responses()) {
                out.line("");
                named(op).report().simple(out);
            }
        }

        @Override
        void fields(Fields out) {
            out.header(response.header()).line("Succeeded", String.valueOf(response.succeeded()));
            response.responses().forEach(op -> named(op).report().fields(out));
        }

        @Override
        void json(Json out, boolean hex) {
            out.open("{").header(response.header()).bool("succeeded", response.succeeded());
            if (!response.responses().isEmpty()) {
                out.name("responses").open("[");
                for (ResponseOp op : response.responses()) {
                    Named named = named(op);
                    out.open("{").name("Response").open("{").name(named.name());
                    named.report().json(out, hex);
                    out.close("}").close("}");
                }
                out.close("]");
            }
            out.close("}");
        }

        @Override
        void protobuf(ProtoWriter out) {
            ResponseMessages.write(out, response);
        }
    }

    private static final class Watch extends Report {
        private final WatchResponse response;

        Watch(WatchResponse response) {
            this.response = response;
        }

        @Override
        void simple(Simple out) {
            for (Event event : response.events()) {
                out.line(event.type().name());
                if (event.prevKv() != null) {
                    out.keyValue(event.prevKv());
                }
                out.keyValue(event.kv());
            }
        }

        @Override
        void fields(Fields out) {
            out.header(response.header());
            for (Event event : response.events()) {
                out.line("Type", event.type().name());
                if (event.prevKv() != null) {
                    out.keyValue("Prev", event.prevKv());
                }
                out.keyValue("", event.kv());
            }
        }

        @Override
        void json(Json out, boolean hex) {
            out.open("{")
                    .name("Header")
                    .open("{")
                    .headerFields(response.header())
                    .close("}")
                    .name("Events");
            if (response.events().isEmpty()) {
                out.literal("null");
            } else {
                out.open("[");
                for (Event event : response.events()) {
                    out.open("{").number("type", event.type().ordinal());
                    out.name("kv").keyValue(event.kv());
                    if (event.prevKv() != null) {
                        out.name("prev_kv").keyValue(event.prevKv());
                    }
                    out.close("}");
                }
                out.close("]");
            }
            out.name("CompactRevision")
                    .literal(Long.toString(response.compactRevision()))
                    .name("Canceled")
                    .literal(String.valueOf(response.canceled()))
                    .name("Created")
                    .literal(String.valueOf(response.created()))
                    .name("CancelReason")
                    .textValue(response.cancelReason())
                    .close("}");
        }

        @Override
        void protobuf(ProtoWriter out) {
            WatchMessages.write(out, response);
        }
    }
}
