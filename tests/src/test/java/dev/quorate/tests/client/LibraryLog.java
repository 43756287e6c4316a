/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Collects the messages of the library's log that contain a text, until it is closed. */
final class LibraryLog extends Handler implements AutoCloseable {
    final BlockingQueue<LogRecord> records = new LinkedBlockingQueue<>();
    private final Logger logger = Logger.getLogger(Quorate.class.getName());
    private final String text;

    LibraryLog(String text) {
        this.text = text;
        logger.addHandler(this);
    }

    LogRecord next() throws InterruptedException {
        LogRecord next = records.poll(30, TimeUnit.SECONDS);
        assertThat(next).as("a message with %s", text).isNotNull();
        return next;
    }

    @Override
    public void publish(LogRecord record) {
        if (record.getMessage().contains(text)) {
            records.add(record);
        }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
        logger.removeHandler(this);
    }
}
