/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.ctl.io.Console;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** Until it is closed, prints the warnings that an adapter logs as a command's own, and omits its other lines. */
final class LoggedWarnings extends Handler {
    private final Logger logger = Logger.getLogger("dev.quorate");
    private final Console console;

    private LoggedWarnings(Console console) {
        this.console = console;
    }

    static LoggedWarnings printTo(Console console) {
        LoggedWarnings warnings = new LoggedWarnings(console);
        warnings.logger.setUseParentHandlers(false);
        warnings.logger.addHandler(warnings);
        return warnings;
    }

    @Override
    public void publish(LogRecord line) {
        if (line.getLevel().intValue() >= Level.WARNING.intValue()) {
            console.err().println("warning: " + new SimpleFormatter().formatMessage(line));
        }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
        logger.setUseParentHandlers(true);
    }
}
