/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.url;

import dev.quorate.api.rpc.ClusterMethods;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;

/**
 * Classes that the transport may first use while the heap is full. A class whose initialization lacks memory stays
 * unusable, also for the application. {@code -Xlog:class+init} in {@code CarelessIT} shows the candidates.
 */
final class EarlyClasses {
    static final List<String> NAMES = List.of(
            ClusterMethods.class.getName(),
            "io.grpc.internal.GrpcUtil$Http2Error",
            "io.grpc.internal.Http2Ping",
            "io.grpc.internal.SimpleDisconnectError",
            "io.netty.buffer.CompositeByteBuf",
            "io.netty.util.ResourceLeakDetector$DefaultResourceLeak",
            "io.netty.util.ResourceLeakDetector$TraceRecord",
            "io.netty.util.concurrent.PromiseNotifier",
            "io.netty.util.internal.RecyclableArrayList",
            "java.util.SplittableRandom",
            "java.util.logging.Handler");

    private EarlyClasses() {}

    /** Initializes them, and those that format a warning of grpc-java. Logs nothing. */
    static void initialize() {
        LogRecord warning = new LogRecord(Level.WARNING, "");
        warning.setThrown(new IllegalStateException());
        var _ = new SimpleFormatter().format(warning);
        for (String name : NAMES) {
            try {
                Class.forName(name);
            } catch (ClassNotFoundException e) {
                // the application has another version of the library, which does not need the class
            }
        }
    }
}
