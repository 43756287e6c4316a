/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import dev.quorate.logging.Logs;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

@Isolated
class LoggingTest {
    @AfterEach
    void reset() {
        SLF4JBridgeHandler.uninstall();
        Logs.setValuesInMessages(true);
        ((LoggerContext) LoggerFactory.getILoggerFactory()).reset();
    }

    @Test
    void omitsTheWarningsOfNettysUnusedDnsClient(@TempDir Path folder) {
        Path file = folder.resolve("log");
        Logging.start("info", "json", file.toString());

        LoggerFactory.getLogger("io.netty.resolver.dns.DnsServerAddressStreamProviders")
                .warn("of the DNS client");
        LoggerFactory.getLogger("io.netty.channel.DefaultChannelPipeline").warn("of a channel");

        assertThat(file).content().contains("of a channel").doesNotContain("of the DNS client");
    }
}
