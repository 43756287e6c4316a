/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.runtime.Audit;
import dev.quorate.member.runtime.OpenParts;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.feature.FeatureHost;
import dev.quorate.server.feature.MemberFeature;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Runs the {@link AuditLog} of a member. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class AuditFeature implements MemberFeature {
    private final String target;
    private final OpenParts parts = new OpenParts(BootException::new);
    private @Nullable FeatureHost host; // guarded by this
    private @Nullable AuditLog log; // guarded by this

    /** @param target the path of a file, or {@code stdout} */
    public AuditFeature(String target) {
        this.target = target;
    }

    @Override
    public synchronized void prepare(FeatureHost starting) {
        host = starting;
    }

    /** Opens the file only when it is needed, since it may lie in a data directory that does not exist yet. */
    @Override
    public synchronized Optional<Audit> audit() {
        log = log == null ? open(Objects.requireNonNull(host)) : log;
        return Optional.of(log);
    }

    private AuditLog open(FeatureHost starting) {
        try {
            AuditLog opened = AuditLog.open(
                    target,
                    starting.clock(),
                    starting.metrics(),
                    starting.memory().share(MemoryBudget.Use.CACHES));
            starting.problems().watch(opened::problems);
            AutoCloseable writer = starting.threads().start("quorate-audit", opened);
            parts.own(() -> {
                opened.stop();
                writer.close();
            });
            return opened;
        } catch (IOException e) {
            throw new BootException("cannot open the audit log: " + FailureText.of(e), e);
        }
    }

    @Override
    public void start(RaftLog log, BooleanSupplier ready) {} // audit() starts the writer

    @Override
    public void startInstance(StartingInstance instance, BooleanSupplier ready) {} // audit() starts the writer

    @Override
    public void close() {
        parts.close();
    }
}
