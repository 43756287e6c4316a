/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.datadir.FileTree;
import dev.quorate.tests.datadir.Interruptions;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The tests of its base class with processes and SIGKILL. Round N kills the process at its Nth step: a file has
 * appeared or gone, or the log has a new line. It takes minutes, so only {@code dev/test/disasters} runs it.
 */
@Timeout(3600)
class KilledRepairs extends InterruptedRepairTest {
    private static final int DELAY_MICROS_MAX = 5000;

    private final Random random = TestSeed.random();
    private Runnable beforeRound = () -> {};

    @Override
    void interrupt(String name, String end, Interruptions.Step check, String... changes) throws IOException {
        Path data = work.resolve(name);
        FileTree first = FileTree.read(data);
        int kills = 0;
        for (boolean ended = false; !ended; ) {
            first.write(data);
            beforeRound.run();
            ServerCommand command =
                    ServerCommand.quorate(work.resolve("process")).dataDir(data).without("listen-peer-urls");
            settings(name, changes).forEach((flag, value) -> command.flags("--" + flag + "=" + value));
            ended = killAtStep(command, data, ++kills, end);
            Set<String> left = filesOf(data);
            try {
                check.run(data);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("killed at step " + kills + ", with the files " + left, e);
            }
        }
        System.out.printf("%d kills on %s before \"%s\"%n", kills, common.get("storage"), end);
    }

    /** Returns whether the process had completed its repair. The steps begin with its first change of a file. */
    private boolean killAtStep(ServerCommand command, Path data, int step, String end) throws IOException {
        Path log = work.resolve("process/log");
        Set<String> initial = filesOf(data);
        Set<String> seen = new HashSet<>();
        try (ServerProcess process = command.spawn()) {
            Conditions.await("step " + step, () -> {
                assertThat(process.handle().isAlive()).as("%s", process.log()).isTrue();
                Set<String> files = filesOf(data);
                if (!seen.isEmpty() || !files.equals(initial)) {
                    seen.add(Files.size(log) + " " + files);
                }
                return seen.size() >= step || Files.readString(log).contains(end);
            });
            if (random.nextBoolean()) {
                Conditions.pause(Duration.ofNanos(1000L * random.nextInt(DELAY_MICROS_MAX)));
            }
            process.kill();
        }
        return seen.size() < step;
    }

    private static Set<String> filesOf(Path folder) {
        Set<String> names = new TreeSet<>();
        File[] files = folder.toFile().listFiles(); // null for a file, and for a folder that has gone
        for (File file : files == null ? List.<File>of() : List.of(files)) {
            names.add(file.getName());
            filesOf(file.toPath()).forEach(name -> names.add(file.getName() + "/" + name));
        }
        return names;
    }

    @Test
    void completesABootstrapOfThreeSeeds() throws IOException {
        String setting = saveSnapshot();
        Files.createDirectory(work.resolve("a"));
        List<String> others = List.of("b", "c");
        List<Future<EmbeddedMember>> members = new ArrayList<>();
        beforeRound = () -> others.forEach(name -> members.add(start(name)));
        Interruptions.Step check = data -> {
            members.add(start("a", setting));
            List<EmbeddedMember> started = members.stream()
                    .map(start -> Conditions.retry("a startup", start::get, member -> true))
                    .toList();
            started.forEach(this::assertRepaired);
            started.forEach(EmbeddedMember::close);
            members.clear();
            for (String name : others) {
                DurableFiles.deleteTree(work.resolve(name));
            }
        };
        interrupt("a", RESTORED, check, setting);
    }
}
