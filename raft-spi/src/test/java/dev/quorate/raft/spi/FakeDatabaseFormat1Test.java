/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

class FakeDatabaseFormat1Test extends FakeDatabaseTest {
    @Override
    protected int format() {
        return 1;
    }
}
