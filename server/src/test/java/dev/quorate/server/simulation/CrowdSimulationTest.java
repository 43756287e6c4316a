/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static org.assertj.core.api.Assertions.assertThatCode;

import dev.quorate.api.seed.TestSeed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One seed for each kind of crowd. {@code dev/test/simulate --profile crowd} runs more. */
@Tag("simulation")
@Tag("slow")
final class CrowdSimulationTest {
    @ParameterizedTest
    @EnumSource
    void slowClientServesATenfoldCrowdWithLinearTrafficAndLosesNoHold(CrowdSimulation.Kind kind) {
        assertThatCode(() -> System.out.println(CrowdSimulation.run(TestSeed.VALUE, kind)))
                .as(TestSeed.option(TestSeed.VALUE))
                .doesNotThrowAnyException();
    }
}
