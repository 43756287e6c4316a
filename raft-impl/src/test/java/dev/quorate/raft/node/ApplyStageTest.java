/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.StateMachine;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ApplyStageTest {
    @Test
    void failsTheNodeIfAResultIsLost() {
        Error error = new OutOfMemoryError();
        List<Throwable> failures = new ArrayList<>();
        StateMachine machine = (StateMachine) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {StateMachine.class}, (proxy, method, all) -> List.of());
        ApplyStage stage = new ApplyStage(
                machine,
                Workers.THREADS,
                done -> {
                    throw error;
                },
                failures::add);
        stage.offer(new ApplyStage.Batch(List.of()));
        stage.start();
        stage.stop(); // finishes the work
        assertThat(failures).containsExactly(error);
    }
}
