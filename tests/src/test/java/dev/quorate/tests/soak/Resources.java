/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Samples what the members and the Java clients use, and judges whether it levels off. Confined to one thread at a
 * time.
 */
final class Resources {
    private static final double MEBIBYTE = 1 << 20;
    private static final double GROWTH_MAX = 0.1;

    /** At the pace of a run on PostgreSQL, caches fill so slowly that these need a long run. */
    private static final Set<Resource> SLOW_TO_WARM = EnumSet.of(Resource.HEAP, Resource.NATIVE, Resource.DISK);

    private static final int WARM_PROCESS_SECONDS = 3600;
    private static final String DATABASE = "database";
    private static final String DATABASE_USE = """
            SELECT concat_ws(' ',
              (SELECT coalesce(sum(pg_total_relation_size(oid)), 0) FROM pg_class WHERE relnamespace = 'quorate'::regnamespace AND relkind = 'r'),
              (SELECT count(*) FROM quorate.log) + (SELECT count(*) FROM quorate.durable)
                + (SELECT count(*) FROM quorate.snapshot) + (SELECT count(*) FROM quorate.part),
              (SELECT count(*) FROM pg_stat_activity WHERE usename = current_user AND pid <> pg_backend_pid()))
            """;

    /** What is measured, with the growth that counts as noise however small the value is. */
    enum Resource {
        HEAP("heap after a full collection, MiB", 1),
        NATIVE("native memory, MiB", 8),
        THREADS("threads", 4),
        DESCRIPTORS("file descriptors", 8),
        DISK("data directory, MiB", 16),
        OBJECTS("objects in the bucket", 10),
        TABLES("tables with their indexes, MiB", 8),
        ROWS("rows in all tables", 2000),
        CONNECTIONS("connections", 2);

        final String title;
        private final double noise;

        Resource(String title, double noise) {
            this.title = title;
            this.noise = noise;
        }
    }

    record Sample(double seconds, double value) {}

    /** The samples by resource, and by the name of the member. */
    final Map<Resource, Map<String, List<Sample>>> samples = new EnumMap<>(Resource.class);

    private final Cluster cluster;
    private final History history;

    Resources(Cluster cluster, History history) {
        this.cluster = cluster;
        this.history = history;
    }

    void sample() throws IOException, InterruptedException {
        for (Instance member : cluster.voters) {
            member.locked(() -> {
                for (ServerProcess process : member.running().stream().toList()) {
                    sample(member, process.handle().pid());
                }
            });
        }
        if (cluster.scenario.ageing) {
            sampleJavaClients();
        }
        for (Bucket bucket : cluster.bucket().stream().toList()) {
            bucket.objects().ifPresent(count -> add(Resource.OBJECTS, "bucket", (double) count));
        }
        cluster.databases().ifPresent(this::sampleDatabase);
    }

    private void sampleDatabase(Databases databases) {
        try {
            String[] values = databases.direct().sql(DATABASE_USE).split(" ", -1);
            add(Resource.TABLES, DATABASE, Long.parseLong(values[0]) / MEBIBYTE);
            add(Resource.ROWS, DATABASE, Integer.parseInt(values[1]));
            add(Resource.CONNECTIONS, DATABASE, Integer.parseInt(values[2]));
        } catch (IllegalStateException ignored) {
            // A fault has hit the database. An ageing run fails if it has no samples.
        }
    }

    private void sample(Instance member, long pid) throws IOException, InterruptedException {
        File disk = member.disk.files().toFile();
        add(Resource.DISK, member.name, (disk.getTotalSpace() - disk.getFreeSpace()) / MEBIBYTE);
        String status = Program.run(List.of("cat", "/proc/" + pid + "/status")).out(); // empty if it has just exited
        String[] descriptors = new File("/proc/" + pid + "/fd").list();
        Matcher fields =
                Pattern.compile("(?s)RssAnon:\\s*(\\d+).*Threads:\\s*(\\d+)").matcher(status);
        if (descriptors == null || !fields.find()) {
            return;
        }
        add(Resource.THREADS, member.name, Integer.parseInt(fields.group(2)));
        add(Resource.DESCRIPTORS, member.name, descriptors.length);
        if (cluster.scenario.ageing) {
            add(
                    Resource.NATIVE,
                    member.name,
                    Long.parseLong(fields.group(1)) / 1024.0 - cluster.scenario.heapMebibytes);
            sampleHeap(member.name, pid);
        }
    }

    /** The clients run in this process, so their heap and file descriptors include those of the harness. */
    private void sampleJavaClients() throws IOException {
        String name = "clients";
        long threads = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("(quorate|grpc).*"))
                .count();
        add(Resource.THREADS, name, (double) threads);
        add(Resource.DESCRIPTORS, name, Objects.requireNonNull(new File("/proc/self/fd").list()).length);
        sampleHeap(name, ProcessHandle.current().pid());
    }

    /** The histogram collects the garbage first, and shows what a leak consists of. */
    private void sampleHeap(String name, long pid) throws IOException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Program histogram = Cluster.retry( // on a busy machine, jcmd can time out while it attaches
                "a histogram of " + name,
                () -> Program.run(List.of(jcmd, String.valueOf(pid), "GC.class_histogram")),
                done -> done.exitCode() == 0);
        Matcher total = Pattern.compile("Total\\s+\\d+\\s+(\\d+)").matcher(histogram.out());
        assertThat(total.find()).as("a total in " + histogram).isTrue();
        add(Resource.HEAP, name, Long.parseLong(total.group(1)) / MEBIBYTE);
        Files.write(
                Files.createDirectories(cluster.work.resolve("heaps")).resolve(name + "-" + (long) history.seconds()),
                histogram.out().lines().limit(200).toList());
    }

    private void add(Resource resource, String name, double value) {
        samples.computeIfAbsent(resource, first -> new TreeMap<>())
                .computeIfAbsent(name, first -> new ArrayList<>())
                .add(new Sample(history.seconds(), value));
    }

    /** Compares the medians of the second and the last third of the run. The first third is for warming up. */
    List<String> growing() {
        List<String> growing = new ArrayList<>();
        boolean postgres = cluster.scenario.postgres;
        EnumSet<Resource> absent =
                postgres ? EnumSet.of(Resource.OBJECTS) : EnumSet.range(Resource.TABLES, Resource.CONNECTIONS);
        for (Resource resource : EnumSet.complementOf(absent)) {
            Objects.requireNonNull(samples.get(resource), resource.title).forEach((name, series) -> {
                int third = series.size() / 3;
                double before = median(series.subList(third, 2 * third));
                double after = median(series.subList(2 * third, series.size()));
                String text =
                        String.format(Locale.ROOT, "%s of %s: %.1f, then %.1f", resource.title, name, before, after);
                boolean judged =
                        !postgres || !SLOW_TO_WARM.contains(resource) || history.seconds() >= WARM_PROCESS_SECONDS;
                history.say(text + (judged ? "" : " (judged only in a run of an hour)"));
                if (judged && after - before > Math.max(resource.noise, before * GROWTH_MAX)) {
                    growing.add("resources level off: " + text);
                }
            });
        }
        return growing;
    }

    private static double median(List<Sample> series) {
        assertThat(series).as("samples of a third of the run").isNotEmpty();
        return series.stream().mapToDouble(Sample::value).sorted().toArray()[series.size() / 2];
    }
}
