/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.config.Flags;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.tests.datadir.StoppedStates.State;
import dev.quorate.tests.harness.Extent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages one file of a stopped member, and starts the member. It must serve the right state, or else refuse and leave
 * its data so that undoing the damage restores it. By default this runs a sample; {@code dev/test/damage} runs all.
 *
 * <p>Of the exceptions in {@code docs/operators/storage.md}, only {@link #isUndetectable} is excused. The states avoid
 * the others: no record of their last WAL batch has a sector of zeros, and neither etcd nor an earlier release has
 * written to them.
 */
@Tag("slow")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class DamageSweepTest {
    private static final Duration HANG = Duration.ofMinutes(2);

    private final Random random = TestSeed.random();
    private final List<String> violations = new ArrayList<>();
    private int refusals;

    @TempDir
    private Path work;

    @Test
    void servesOrRefusesWithRocksDb() throws IOException {
        sweep("rocksdb2");
    }

    @Test
    void servesOrRefusesWithTheEarlierLayoutOfRocksDb() throws IOException {
        sweep("rocksdb");
    }

    @Test
    void servesOrRefusesWithH2() throws IOException {
        sweep("h2");
    }

    @Test
    void servesOrRefusesWithBbolt() throws IOException {
        sweep("bbolt");
    }

    private void sweep(String engine) throws IOException {
        Path data = work.resolve("data");
        int cases = 0;
        for (State state : new StoppedStates(data, engine, random).create()) {
            if (!Extent.EXHAUSTIVE && engine.equals("rocksdb") && !state.focus().test("member/store-rocksdb")) {
                continue; // the other files are the same in both layouts
            }
            state.files().write(data);
            List<Damage> damages = damages(state, data);
            assertThat(damages).as(state.name()).isNotEmpty();
            assertThat(serve(state)).as(state.name()).isEqualTo(state.content());
            for (Damage damage : damages) {
                String name = state.name() + ", " + damage;
                assertTimeoutPreemptively(HANG, () -> Optional.ofNullable(check(state, damage, data)), name)
                        .ifPresent(violation -> violations.add(name + ": " + violation));
            }
            cases += damages.size();
        }
        System.out.println(engine + ": " + cases + " damages, " + refusals + " refused");
        assertThat(violations).as(TestSeed.option(TestSeed.VALUE)).isEmpty();
        assertThat(refusals).isPositive();
    }

    private List<Damage> damages(State state, Path data) throws IOException {
        List<Damage> damages = new ArrayList<>();
        boolean hasTable = false; // all tables have the same fields
        for (String file : state.files().entries().keySet()) {
            boolean inFocus = state.focus().test(file);
            // IntactDataIT covers the autopilot's own response to a corrupt WAL or store.
            boolean elsewhere = Extent.EXHAUSTIVE && !state.config().get(Flags.AUTOPILOT);
            if (Files.isRegularFile(data.resolve(file)) && (inFocus || elsewhere)) {
                byte[] content = Files.readAllBytes(data.resolve(file));
                damages.addAll(FileDamages.anywhere(file, content, inFocus ? 8 : 1, random));
                boolean isTable = file.endsWith(".sst");
                if (inFocus && !(isTable && hasTable)) {
                    hasTable |= isTable;
                    damages.addAll(FileDamages.inMetadata(file, content, random));
                }
            }
        }
        if (!Extent.EXHAUSTIVE) { // one of each kind of damage for each kind of file
            Set<String> kinds = new HashSet<>();
            Collections.shuffle(damages, random);
            damages.removeIf(damage -> !kinds.add(damage.kind() + damage.file().replaceAll("[-0-9a-f]{6,}", "")));
        }
        return damages;
    }

    /** Returns how the member has broken the rule; null if it has not. */
    private @Nullable String check(State state, Damage damage, Path data) throws IOException {
        state.files().write(data);
        byte[] original = Files.readAllBytes(data.resolve(damage.file()));
        damage.apply(data);
        if (isUndetectable(damage, data, state.config().get(Flags.STORAGE))) {
            return null;
        }
        try {
            String served = serve(state);
            return served.equals(state.content()) ? null : "serves " + served + " instead of " + state.content();
        } catch (BootException | CompletionException | StorageException e) { // a read may be the first to find it
            refusals++;
        } catch (RuntimeException e) {
            return "fails without an explanation: " + e;
        }
        damage.undo(data, original);
        try {
            boolean restored =
                    FileTree.read(data).equals(state.files()) || serve(state).equals(state.content());
            return restored ? null : "serves another state after the damage was undone";
        } catch (RuntimeException e) {
            return "still fails after the damage was undone: " + FailureText.of(e);
        }
    }

    /** Returns whether the last WAL file is lost, the store has none of its entries, and the startup warns of that. */
    private static boolean isUndetectable(Damage damage, Path data, String engine) {
        return damage.kind() == Damage.Kind.DELETION
                && damage.file().contains("/wal/0000000000000001-")
                && Wal.read(data.resolve("member/wal"))
                        .filter(log -> log.lastIndex() >= DataDir.appliedIndex(data, engine))
                        .flatMap(WalContent::missingSuccessor)
                        .isPresent();
    }

    private static String serve(State state) {
        try (RunningMember member = StoppedStates.start(state.config())) {
            return StoppedStates.content(member.services());
        }
    }
}
