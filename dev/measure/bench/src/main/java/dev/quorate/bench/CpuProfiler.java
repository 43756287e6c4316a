/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench;

import java.util.Collection;
import java.util.List;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.AggregationPolicy;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.ScalarResult;

/** Reports operations per second of CPU time that the measured JVM has used, with all its threads. */
public final class CpuProfiler implements InternalProfiler {
    static final String RESULT = "cpu";

    private long startNanos;

    private static long cpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }

    @Override
    public String getDescription() {
        return "operations per CPU-second";
    }

    @Override
    public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
        startNanos = cpuNanos();
    }

    @Override
    public Collection<ScalarResult> afterIteration(
            BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
        double rate = result.getMetadata().getAllOps() * 1e9 / (cpuNanos() - startNanos);
        return List.of(new ScalarResult(RESULT, rate, "ops/CPU-s", AggregationPolicy.AVG));
    }
}
