/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.problem;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import java.util.HexFormat;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The prefix quotas of a member, and the usage of some prefixes.
 *
 * @param fingerprint equal on members with equivalent rules; empty without rules
 */
@API(status = API.Status.INTERNAL)
public record QuotaReport(String fingerprint, List<Rule> rules, List<Usage> usage) {
    /** Start of the error for a write that a quota rejects. Clients compare it, so it must not change. */
    public static final String EXCEEDED = "etcdserver: prefix quota exceeded: ";

    /** Returns whether a prefix quota has rejected a write. */
    public static boolean isExceeded(EtcdException failure) {
        return failure.code() == StatusCode.FAILED_PRECONDITION
                && FailureText.of(failure).startsWith(EXCEEDED);
    }

    /**
     * One line of the rules file.
     *
     * @param rejects false if the rule only warns
     * @param eachChild whether the limits apply to each child of the prefix, instead of the whole prefix
     * @param keysMax -1 for no limit
     * @param bytesMax limit of the keys and their values; -1 for no limit
     */
    @API(status = API.Status.INTERNAL)
    public record Rule(int line, boolean rejects, boolean eachChild, Bytes prefix, long keysMax, long bytesMax) {
        public String action() {
            return rejects ? "reject" : "warn";
        }

        public String scope() {
            return eachChild ? "each-child" : "prefix";
        }
    }

    /**
     * Usage of the prefix of a rule, or of one of its children.
     *
     * @param counting whether the bytes are still only a lower bound
     */
    @API(status = API.Status.INTERNAL)
    public record Usage(Rule rule, Bytes prefix, long keys, long bytes, boolean counting) {
        private static final int TEXT_CHARS_MAX = 512;

        /** Returns the used fraction of the nearer limit. It is above 1 if that is exceeded, also if the limit is 0. */
        public double ratio() {
            return Math.max(ratio(keys, rule.keysMax()), ratio(bytes, rule.bytesMax()));
        }

        private static double ratio(long used, long limit) {
            return limit < 0 ? 0 : used / Math.max(0.5, (double) limit);
        }

        /** Returns the prefix as the rules file spells it. A long one is cut, since a client chooses its child. */
        public String text() {
            StringBuilder text = new StringBuilder();
            for (int i = 0; i < prefix.length(); i++) {
                if (text.length() >= TEXT_CHARS_MAX) {
                    return text + "...";
                }
                byte one = prefix.at(i);
                text.append(isPlain(one) ? (char) one : "\\x" + HexFormat.of().toHexDigits(one));
            }
            return text.toString();
        }

        /** Returns whether a character of a prefix needs no escape. */
        public static boolean isPlain(int character) {
            return character > ' ' && character < 0x7f && "\\*\"'`#".indexOf(character) < 0;
        }
    }
}
