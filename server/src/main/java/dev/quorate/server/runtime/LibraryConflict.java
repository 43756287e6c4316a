/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.runtime;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * Explains why a transport does not link with the libraries of its host. The JVM decides what fits, so no working
 * combination is refused, and a start that succeeds pays nothing.
 */
@API(status = API.Status.INTERNAL)
public final class LibraryConflict {
    /** Limit for a chain of causes, which can be a cycle. */
    private static final int CAUSES_MAX = 20;

    /** The plain transports and their libraries. Relocated copies have a prefix, and do not match. */
    private static final Pattern SHARED = Pattern.compile("(?<![\\w./])L?(io[./](grpc|netty|vertx)"
            + "|com[./]google[./](protobuf|common)|dev[./]quorate[./](transport|wire))[./]");

    private static final Pattern JAR = Pattern.compile("([^/]+)\\.jar!?/(?!.*\\.jar)");

    /** One class of each jar that a host is likely to replace. */
    private static final List<String> SAMPLES = List.of(
            "io/grpc/Status",
            "io/grpc/internal/GrpcUtil",
            "io/grpc/netty/NettyServerBuilder",
            "io/grpc/stub/ServerCalls",
            "io/grpc/protobuf/ProtoUtils",
            "io/netty/util/AttributeKey",
            "io/netty/buffer/ByteBuf",
            "io/netty/channel/Channel",
            "io/netty/channel/epoll/Epoll",
            "io/netty/handler/ssl/SslHandler",
            "io/netty/handler/codec/http2/Http2Stream",
            "com/google/protobuf/Message",
            "com/google/common/base/Preconditions",
            "io/vertx/core/Vertx");

    private LibraryConflict() {}

    /** Returns the explanation; empty if the failure is of another kind. */
    public static Optional<String> in(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .filter(LibraryConflict::isConflict)
                .findFirst()
                .map(error ->
                        "the transports do not fit the libraries on the class path (" + error + "). Found: " + jars()
                                + ". They need Netty 4.2, Vert.x 5.1 or later, and one version for all jars of gRPC and for all"
                                + " of Netty. Depend on dev.quorate:quorate-shaded in place of quorate-transport-*:"
                                + " it has its own copies of these libraries");
    }

    private static boolean isConflict(Throwable error) {
        boolean misfit = error instanceof IncompatibleClassChangeError
                || error instanceof VerifyError
                || (error instanceof NoClassDefFoundError && error.getCause() instanceof ClassNotFoundException);
        return misfit
                && SHARED.matcher(error.getMessage() + " " + thrower(error)).find();
    }

    private static String thrower(Throwable error) {
        return Arrays.stream(error.getStackTrace())
                .filter(frame -> !"java.base".equals(frame.getModuleName()))
                .map(StackTraceElement::getClassName)
                .findFirst()
                .orElse("");
    }

    /** Uses the file names, because not all jars state their version inside. */
    private static String jars() {
        String names = SAMPLES.stream()
                .map(sample -> jarOf(
                        String.valueOf(LibraryConflict.class.getClassLoader().getResource(sample + ".class"))))
                .flatMap(Optional::stream)
                .distinct()
                .collect(Collectors.joining(", "));
        return names.isEmpty() ? "none of their jars" : names;
    }

    /** Returns the name of the innermost jar in the URL of a resource. */
    public static Optional<String> jarOf(String resource) {
        Matcher jar = JAR.matcher(resource);
        return jar.find() ? Optional.of(jar.group(1)) : Optional.empty();
    }
}
