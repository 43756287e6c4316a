/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A file of a log, as described by its name.
 *
 * @param number number of the file; files are numbered consecutively
 * @param firstIndex index of its first entry, 0 in file 0
 */
record WalSegment(long number, long firstIndex) {
    private static final Pattern NAME = Pattern.compile("([0-9a-f]{16})-([0-9a-f]{16})\\.wal");

    /** Parses file names and ignores those that are not WAL files. */
    static List<WalSegment> parseNames(List<String> sortedNames) {
        return sortedNames.stream()
                .map(NAME::matcher)
                .filter(Matcher::matches)
                .map(name -> new WalSegment(
                        Long.parseUnsignedLong(name.group(1), 16), Long.parseUnsignedLong(name.group(2), 16)))
                .toList();
    }

    /** Returns the name of the copy that Quorate and etcd make before they repair the file. */
    String brokenName() {
        return name() + ".broken";
    }

    String name() {
        return String.format(Locale.ROOT, "%016x-%016x.wal", number, firstIndex);
    }
}
