/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import com.google.errorprone.annotations.FormatMethod;
import dev.quorate.tests.soak.History.Mark;
import dev.quorate.tests.soak.Resources.Resource;
import dev.quorate.tests.soak.Resources.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Draws the resources of a run below its faults and tasks, on one time axis. */
final class Plots {
    private static final List<String> COLORS =
            List.of("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9");
    private static final int LEFT = 140;
    private static final int WIDTH = 900;
    private static final int HEIGHT = 110;

    private final StringBuilder svg = new StringBuilder();
    private final double seconds;
    private int top = 20;

    private Plots(double seconds) {
        this.seconds = seconds;
    }

    static void write(Path file, String title, History history, Resources resources) throws IOException {
        Plots plots = new Plots(history.seconds());
        title.lines().forEach(line -> plots.text(10, plots.advance(18), "start", "black", line));
        history.marks().stream()
                .collect(Collectors.groupingBy(Mark::name, TreeMap::new, Collectors.toList()))
                .forEach(plots::marks);
        resources.samples.forEach(plots::resource);
        Files.writeString(
                file,
                "<svg xmlns='http://www.w3.org/2000/svg' font-family='sans-serif' font-size='11' style='background:white'"
                        + " viewBox='0 0 " + (LEFT + WIDTH + 60) + " " + plots.top + "'>\n" + plots.svg + "</svg>\n");
    }

    private int advance(int height) {
        top += height;
        return top - height;
    }

    private void marks(String name, List<Mark> marks) {
        int y = advance(14);
        text(LEFT - 6, y + 9, "end", "black", name + " (" + marks.size() + ")");
        for (Mark mark : marks) {
            double width = Math.max(0.5, x(mark.to()) - x(mark.from()));
            add("<rect x='%.1f' y='%d' width='%.1f' height='10' fill='#666'/>", x(mark.from()), y, width);
        }
    }

    private void resource(Resource resource, Map<String, List<Sample>> series) {
        int y = advance(HEIGHT + 50) + 25;
        double highest = Math.ceil(1
                + 1.1
                        * series.values().stream()
                                .flatMap(List::stream)
                                .mapToDouble(Sample::value)
                                .max()
                                .orElse(0));
        text(LEFT, y - 5, "start", "black", resource.title);
        add("<rect x='%d' y='%d' width='%d' height='%d' fill='none' stroke='#bbb'/>", LEFT, y, WIDTH, HEIGHT);
        text(LEFT - 6, y + 8, "end", "black", String.valueOf((long) highest));
        text(LEFT - 6, y + HEIGHT, "end", "black", "0");
        for (int i = 0; i <= 6; i++) {
            text(LEFT + i * WIDTH / 6, y + HEIGHT + 13, "middle", "black", Math.round(i * seconds / 6) + " s");
        }
        int line = 0;
        for (Map.Entry<String, List<Sample>> one : series.entrySet()) {
            String color = COLORS.get(line++);
            String points = one.getValue().stream()
                    .map(sample -> Math.round(x(sample.seconds())) + ","
                            + Math.round(y + HEIGHT * (1 - sample.value() / highest)))
                    .collect(Collectors.joining(" "));
            add("<polyline points='%s' fill='none' stroke='%s'/>", points, color);
            text(LEFT + WIDTH + 6, y + 13 * line, "start", color, one.getKey());
        }
    }

    private double x(double at) {
        return LEFT + WIDTH * at / seconds;
    }

    private void text(int x, int y, String anchor, String color, String text) {
        add("<text x='%d' y='%d' text-anchor='%s' fill='%s'>%s</text>", x, y, anchor, color, text);
    }

    @FormatMethod
    private void add(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}
