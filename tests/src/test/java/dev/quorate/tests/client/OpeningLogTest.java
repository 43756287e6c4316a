/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

/** A bug report can name the library's build. */
class OpeningLogTest {
    @Test
    void namesTheBuild() throws InterruptedException {
        Logger logger = Logger.getLogger(Quorate.class.getName());
        Level former = logger.getLevel();
        logger.setLevel(Level.FINE);
        try (LibraryLog log = new LibraryLog("opening a store scheme=mem")) {
            Quorate.open("mem:").close();

            assertThat(log.next().getMessage())
                    .matches(".* quorate-version=\\d\\S*\\+(\\d{14}\\.[0-9a-f]{8,}(\\.dirty)?|unknown)");
        } finally {
            logger.setLevel(former);
        }
    }
}
