/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

/** Thrown when the input of {@code import} is not understood completely. */
final class InputException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InputException(long line, String problem) {
        super("line " + line + ": " + problem);
    }
}
