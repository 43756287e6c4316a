/* SPDX-License-Identifier: Apache-2.0 */
/** The value types and ports of Quorate. */
module dev.quorate.api {
    requires java.management;
    requires static org.slf4j;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.api.bytes;
    exports dev.quorate.api.discovery;
    exports dev.quorate.api.error;
    exports dev.quorate.api.face;
    exports dev.quorate.api.inbound;
    exports dev.quorate.api.model;
    exports dev.quorate.api.platform;
    exports dev.quorate.api.problem;
    exports dev.quorate.api.security;
    exports dev.quorate.api.snapshot;
    exports dev.quorate.api.storage;
    exports dev.quorate.api.transport;
    exports dev.quorate.api.memory to
            dev.quorate.client,
            dev.quorate.ctl,
            dev.quorate.keys.v2,
            dev.quorate.library,
            dev.quorate.log.shared,
            dev.quorate.member,
            dev.quorate.mvcc,
            dev.quorate.proxy,
            dev.quorate.raft,
            dev.quorate.server,
            dev.quorate.shaded.client,
            dev.quorate.storage.bbolt,
            dev.quorate.storage.h2,
            dev.quorate.storage.rocksdb,
            dev.quorate.transport.grpc,
            dev.quorate.transport.http,
            dev.quorate.wire;
    exports dev.quorate.api.message to
            dev.quorate.ctl,
            dev.quorate.keys.v2,
            dev.quorate.member,
            dev.quorate.mvcc,
            dev.quorate.proxy,
            dev.quorate.transport.grpc,
            dev.quorate.transport.http,
            dev.quorate.wire;
    exports dev.quorate.api.rpc to
            dev.quorate.client,
            dev.quorate.ctl,
            dev.quorate.proxy,
            dev.quorate.server,
            dev.quorate.shaded.client,
            dev.quorate.tracing,
            dev.quorate.transport.grpc,
            dev.quorate.transport.http,
            dev.quorate.wire;
    exports dev.quorate.api.text to
            dev.quorate.client,
            dev.quorate.ctl,
            dev.quorate.library,
            dev.quorate.log.postgres,
            dev.quorate.log.shared,
            dev.quorate.member,
            dev.quorate.migrate,
            dev.quorate.mvcc,
            dev.quorate.proxy,
            dev.quorate.raft.spi,
            dev.quorate.s3,
            dev.quorate.security,
            dev.quorate.server,
            dev.quorate.shaded.client,
            dev.quorate.storage.bbolt,
            dev.quorate.storage.h2,
            dev.quorate.storage.rocksdb,
            dev.quorate.tracing,
            dev.quorate.transport.grpc,
            dev.quorate.transport.http,
            dev.quorate.transport.peer;
    exports dev.quorate.api.url to
            dev.quorate.ctl,
            dev.quorate.discovery,
            dev.quorate.member,
            dev.quorate.raft.spi,
            dev.quorate.server,
            dev.quorate.transport.grpc,
            dev.quorate.transport.http;
    exports dev.quorate.log to
            dev.quorate.discovery,
            dev.quorate.log.shared,
            dev.quorate.member,
            dev.quorate.proxy,
            dev.quorate.raft,
            dev.quorate.security,
            dev.quorate.server,
            dev.quorate.tracing,
            dev.quorate.transport.grpc,
            dev.quorate.transport.http,
            dev.quorate.transport.peer;
}
