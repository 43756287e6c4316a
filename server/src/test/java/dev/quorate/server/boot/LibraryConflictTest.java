/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.member.runtime.LibraryConflict;
import dev.quorate.server.embed.EmbeddedMember;
import java.util.ServiceConfigurationError;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The errors are those that real conflicts cause; {@code dev/release/outside} runs such conflicts. */
class LibraryConflictTest {
    private static final String REMEDY = "dev.quorate:quorate-shaded";

    private static Error missingClass(String name) {
        Error error = new NoClassDefFoundError(name);
        error.initCause(new ClassNotFoundException(name.replace('/', '.')));
        return error;
    }

    private static Error missingFieldIn(String thrower) {
        Error error = new NoSuchFieldError("KEEPALIVE_NANOS");
        error.setStackTrace(new StackTraceElement[] {new StackTraceElement(thrower, "<init>", null, 1)});
        return error;
    }

    @Test
    void aStartNamesTheErrorAndTheRemedy() {
        ApiTransport broken = new ApiTransport() {
            @Override
            public String name() {
                return "broken";
            }

            @Override
            public Running prepare(
                    Services services,
                    ListenerSettings settings,
                    Metrics metrics,
                    FaultHandler faults,
                    StallDetector stalls) {
                throw missingClass("io/netty/channel/IoHandler");
            }
        };

        assertThatThrownBy(EmbeddedMember.inMemory()
                        .adapter(ApiTransport.class, broken)
                        .listen("http://127.0.0.1:0")::start)
                .isInstanceOf(BootException.class)
                .hasMessageContainingAll("NoClassDefFoundError: io/netty/channel/IoHandler", REMEDY);
    }

    @Test
    void findsTheLibraryInTheStackOrInACause() {
        Error wrapped = new ServiceConfigurationError("no constructor", missingClass("io/vertx/core/Completable"));

        assertThat(MemberLifecycle.explained(missingFieldIn("io.grpc.netty.NettyServerBuilder")))
                .hasMessageContaining(REMEDY);
        assertThat(MemberLifecycle.explained(wrapped))
                .hasMessageContaining(REMEDY)
                .hasCause(wrapped);
    }

    @ParameterizedTest
    @CsvSource({
        "dev.quorate.storage.rocksdb.RocksEngine, rocksdbjni \\d+\\.\\d+",
        "dev.quorate.security.SelfSigned, bcprov-jdk18on \\d+\\.\\d+ and \\S+jose4j \\d",
        "org.postgresql.Driver, postgresql \\d+\\.\\d+",
        "dev.quorate.s3.S3Store, Found: .*s3-\\d.* needs version \\d",
        "dev.quorate.shaded.transport.grpc.SharedPort, Found: .*slf4j-api-\\d.* needs version \\d",
        "org.assertj.core.api.Assertions, Found: .*assertj-core-\\d"
    })
    void namesTheJarsAndTheVersionsForAnyLibrary(String thrower, String expected) {
        assertThat(LibraryConflict.in(missingFieldIn(thrower)).orElseThrow())
                .containsPattern(expected)
                .doesNotContain(REMEDY, "${");
    }

    @Test
    void explainsAStaticInitializerThatFailedAtAnEarlierStart() {
        Error again = new NoClassDefFoundError("Could not initialize class dev.quorate.security.SelfSigned");
        again.initCause(new ExceptionInInitializerError(
                "Exception java.lang.NoClassDefFoundError: org/bouncycastle/asn1/DERNull [in thread \"main\"]"));

        assertThat(LibraryConflict.in(again).orElseThrow()).contains("bcprov-jdk18on");
    }

    @Test
    void leavesOtherFailuresAlone() {
        assertThat(LibraryConflict.in(new ExceptionInInitializerError(new IllegalStateException("no threads"))))
                .isEmpty();
        assertThat(LibraryConflict.in(new NoClassDefFoundError("Could not initialize class io.netty.Some")))
                .isEmpty();
        assertThat(LibraryConflict.in(new IllegalStateException("io.netty.channel.Channel is closed")))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "jar:file:/lib/grpc-core-1.70.0.jar!/io/grpc/A.class, grpc-core-1.70.0",
        "jar:nested:/app.jar/!BOOT-INF/lib/netty-common-4.1.135.Final.jar!/io/netty/A.class, netty-common-4.1.135.Final",
        "file:/classes/io/grpc/A.class,"
    })
    void namesTheInnermostJar(String resource, String jar) {
        assertThat(LibraryConflict.jarOf(resource).orElse(null)).isEqualTo(jar);
    }
}
