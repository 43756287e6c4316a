/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.session;

import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.text.Numbers;
import org.apiguardian.api.API;

/** Hexadecimal ids on the command line. */
@API(status = API.Status.INTERNAL)
public final class Ids {
    private Ids() {}

    /**
     * Parses the id of a lease.
     *
     * @param text hexadecimal digits
     * @param subject start of the message if they are malformed, such as {@code bad lease ID}
     */
    public static long lease(String text, String subject) {
        try {
            return Numbers.signed(text, 16);
        } catch (IllegalArgumentException e) {
            throw ExitException.badArguments(subject + " (" + e.getMessage() + "), expecting ID in Hex");
        }
    }

    /**
     * Parses the id of a member.
     *
     * @param text hexadecimal digits
     */
    public static long member(String text) {
        try {
            return Numbers.unsigned(text, 16);
        } catch (IllegalArgumentException e) {
            throw ExitException.badArguments("bad member ID arg (" + e.getMessage() + "), expecting ID in Hex");
        }
    }
}
