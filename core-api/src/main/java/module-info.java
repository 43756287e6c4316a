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
    exports dev.quorate.api.inbound;
    exports dev.quorate.api.model;
    exports dev.quorate.api.platform;
    exports dev.quorate.api.problem;
    exports dev.quorate.api.security;
    exports dev.quorate.api.snapshot;
    exports dev.quorate.api.storage;
    exports dev.quorate.api.transport;
    // Internal, but used by jars that Surefire leaves on the class path.
    exports dev.quorate.api.memory;
    exports dev.quorate.api.message;
    exports dev.quorate.api.rpc;
    exports dev.quorate.api.text;
    exports dev.quorate.api.url;
    exports dev.quorate.logging;
}
