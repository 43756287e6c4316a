/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import java.nio.file.Path;

/** The contract for {@code mem:}. */
class QuorateInMemoryTest extends QuorateContract {
    @Override
    String start(Path directory) {
        return "mem:";
    }
}
