/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.ctl.io.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apiguardian.api.API;

/** Rows of text with a title for each column. Not thread-safe. */
@API(status = API.Status.INTERNAL)
public final class Table {
    private final List<String> titles;
    private final List<List<String>> rows = new ArrayList<>();

    /**
     * Creates a table.
     *
     * @param titles title of each column
     */
    public Table(String... titles) {
        this.titles = List.of(titles);
    }

    /**
     * Adds a row.
     *
     * @param cells one text per column
     */
    public Table row(String... cells) {
        rows.add(List.of(cells));
        return this;
    }

    /** Writes each row as a line with commas between the cells, without titles. */
    public void writeLines(Output out) {
        rows.forEach(row -> out.println(String.join(", ", row)));
    }

    /** Writes the table with borders. Titles are centered, cells are aligned to the right. */
    public void writeBoxed(Output out) {
        int[] widths = new int[titles.size()];
        List<String> shown = titles.stream()
                .map(title -> title.replace('_', ' ').toUpperCase(Locale.ROOT))
                .toList();
        for (int i = 0; i < widths.length; i++) {
            widths[i] = shown.get(i).length();
            for (List<String> row : rows) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        border(out, widths, "\u250c\u252c\u2510");
        line(out, widths, shown, true);
        border(out, widths, "\u251c\u253c\u2524");
        rows.forEach(row -> line(out, widths, row, false));
        border(out, widths, "\u2514\u2534\u2518");
    }

    private static void border(Output out, int[] widths, String corners) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < widths.length; i++) {
            line.append(corners.charAt(i == 0 ? 0 : 1)).append("\u2500".repeat(widths[i] + 2));
        }
        out.println(line.append(corners.charAt(2)).toString());
    }

    private static void line(Output out, int[] widths, List<String> cells, boolean centered) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < widths.length; i++) {
            int space = widths[i] - cells.get(i).length();
            int left = centered ? space / 2 : space;
            line.append("\u2502 ")
                    .append(" ".repeat(left))
                    .append(cells.get(i))
                    .append(" ".repeat(space - left))
                    .append(' ');
        }
        out.println(line.append('\u2502').toString());
    }
}
