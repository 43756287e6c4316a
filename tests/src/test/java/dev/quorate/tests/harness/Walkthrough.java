/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Runs the steps of a script in one shell, against a server or a cluster, and records the output of each step. */
public final class Walkthrough {
    private static final int MINUTES_MAX = 4;

    /** Commands that read only the state of the member that they reach, which may lag behind the last write. */
    private static final Pattern LOCAL_READ = Pattern.compile("lease list|endpoint (hashkv|status)");

    private final Path folder;
    private final List<String> steps;
    private final Process shell;
    private final Masks masks;

    private Walkthrough(Path folder, List<String> steps, Process shell, Masks masks) {
        this.folder = folder;
        this.steps = steps;
        this.shell = shell;
        this.masks = masks;
    }

    /**
     * Returns the steps of a script.
     *
     * @param script path of a resource below {@code dev/quorate/tests}
     * @return its lines, without comments
     * @throws IOException if the script cannot be read
     */
    public static List<String> steps(String script) throws IOException {
        return resource("/dev/quorate/tests/" + script)
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    private static String resource(String name) throws IOException {
        try (InputStream file = Objects.requireNonNull(Walkthrough.class.getResourceAsStream(name), name)) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /**
     * Starts the script without waiting for it.
     *
     * @param endpoints value of {@code ETCDCTL_ENDPOINTS}
     * @param programs folder that contains etcdctl
     * @param steps commands, one line each
     * @param work empty folder for output and working directory
     * @return the running script
     * @throws IOException if the shell cannot be started
     */
    public static Walkthrough start(String endpoints, Path programs, List<String> steps, Path work) throws IOException {
        Path folder = Files.createDirectories(work.resolve("steps"));
        StringBuilder script = new StringBuilder(resource("prelude.sh"));
        for (int i = 0; i < steps.size(); i++) {
            String file = folder.resolve(String.valueOf(i)).toString();
            if (endpoints.contains(",") && LOCAL_READ.matcher(steps.get(i)).find()) {
                script.append("caught_up > /dev/null 2>&1\n");
            }
            script.append("{ ").append(steps.get(i)).append("\n} > '");
            script.append(file).append(".out' 2> '").append(file).append(".err' < /dev/null; echo $? > '");
            script.append(file).append(".code'\n");
        }
        Path shellWork = Files.createDirectories(work.resolve("shell"));
        ProcessBuilder builder = new ProcessBuilder(
                        "bash",
                        Files.writeString(work.resolve("script"), script).toString())
                .directory(shellWork.toFile())
                .redirectErrorStream(true)
                .redirectOutput(work.resolve("shell.log").toFile());
        Map<String, String> environment = builder.environment();
        environment.put("ETCDCTL_ENDPOINTS", endpoints);
        environment.put("PATH", programs + ":" + environment.get("PATH"));
        return new Walkthrough(folder, steps, builder.start(), new Masks(endpoints));
    }

    /**
     * Waits until all steps have finished.
     *
     * @throws IOException if they take more than four minutes
     * @throws InterruptedException if the caller is interrupted
     */
    public void await() throws InterruptedException, IOException {
        if (!shell.waitFor(MINUTES_MAX, TimeUnit.MINUTES)) {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
            int done = 0;
            while (Files.exists(folder.resolve(done + ".code"))) {
                done++;
            }
            throw new IOException("timeout in step " + done + ": " + steps.get(done));
        }
    }

    /**
     * Returns the masked output of a step. Must be called in the order of the steps, because lease ids are numbered by
     * first appearance.
     *
     * @param step number of the step
     * @return standard output, standard error and exit code
     * @throws IOException if the output cannot be read
     */
    public String output(int step) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String part : List.of("out", "err", "code")) {
            byte[] bytes = Files.readAllBytes(folder.resolve(step + "." + part));
            text.append(part).append(":\n").append(new String(bytes, StandardCharsets.UTF_8));
        }
        return masks.apply(steps.get(step), text.toString());
    }
}
