/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TreeCommandTest {
    @Test
    void keepsNoNodeBelowTheDepth() {
        TreeCommand.Node root = new TreeCommand.Node();
        root.add("a/b/c", 1);
        root.add("a/d", 1);
        assertThat(root.children.values())
                .singleElement()
                .satisfies(a -> assertThat(a.children).isEmpty());
    }
}
