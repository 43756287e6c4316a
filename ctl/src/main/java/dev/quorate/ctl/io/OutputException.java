/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.util.Locale;
import org.apiguardian.api.API;

/** Ends the process because an {@link Output} cannot be written. The message is the reason that the system gave. */
@API(status = API.Status.INTERNAL)
public final class OutputException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    OutputException(IOException cause) {
        super(FailureText.of(cause).toLowerCase(Locale.ROOT), cause);
    }

    /**
     * Returns whether the reader has closed its end of a pipe. The JDK reports that only in the text, which the
     * launcher keeps in English.
     */
    public boolean isClosedPipe() {
        return FailureText.of(this).contains("pipe");
    }
}
