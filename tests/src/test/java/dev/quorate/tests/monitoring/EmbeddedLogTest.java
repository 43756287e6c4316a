/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.quorate.logging.Logs;
import dev.quorate.server.embed.EmbeddedMember;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The log of a member in an application whose pattern prints only the message. */
class EmbeddedLogTest {
    private static List<ILoggingEvent> logOf(Runnable work) {
        List<ILoggingEvent> events = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                event.getCallerData(); // is taken from the stack of this thread
                events.add(event);
            }
        };
        Logger logger = (Logger) LoggerFactory.getLogger("dev.quorate");
        Level level = logger.getLevel();
        Logs.setValuesInMessages(true); // another test may have configured the log of the server
        appender.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(appender);
        try {
            work.run();
        } finally {
            logger.detachAppender(appender);
            logger.setLevel(level);
        }
        return events;
    }

    @Test
    void messagesHaveTheirValues() {
        assertThat(logOf(() -> EmbeddedMember.inMemory().start().close()))
                .extracting(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.matches("starting local member local-member-id=\\w+ cluster-id=\\w+ .*"));
    }

    @Test
    void namesTheBuildAtStartup() {
        assertThat(logOf(() -> EmbeddedMember.inMemory().start().close()))
                .extracting(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.matches("starting an embedded member quorate-version=\\d\\S*\\+\\S+"));
    }

    @Test
    void aMemberWithoutPortsDoesNotWarnAboutTokens() {
        assertThat(logOf(() -> EmbeddedMember.inMemory().start().close()))
                .extracting(ILoggingEvent::getFormattedMessage)
                .isNotEmpty()
                .noneMatch(line -> line.contains("simple token"));
    }

    @Test
    void keepsPairsCausesAndCallersAndQuotesValues() {
        org.slf4j.Logger log = Logs.of(EmbeddedLogTest.class);
        List<ILoggingEvent> events = logOf(() -> {
                    log.atWarn().addKeyValue("user", "a\nb {}").log("refused {}", 3);
                    log.warn("plain {}", 4, new IllegalStateException("cause"));
                    log.atDebug().addKeyValue("key", 1).log("below the level");
                })
                .stream()
                .filter(event -> event.getLoggerName().equals(log.getName()))
                .toList();
        assertThat(events)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("refused 3 user=\"a\\nb {}\"", "plain 4");
        assertThat(events.get(0).getKeyValuePairs()).hasSize(1);
        assertThat(events.get(1).getThrowableProxy().getMessage()).isEqualTo("cause");
        assertThat(events)
                .extracting(event -> event.getCallerData()[0].getClassName())
                .containsOnly(EmbeddedLogTest.class.getName());
    }
}
