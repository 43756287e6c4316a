/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.auth.SimpleTokens;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.Consensus.DropReason;

/**
 * Finds where a Raft member's replay ends, so that only later logins get a token. Raft confirms reads in order, so this
 * read precedes that of any client that logs in here afterwards.
 */
record FreshLogins(Consensus log, SimpleTokens tokens) implements Consensus.ReadIndexListener {
    void find() {
        log.readIndex(this);
    }

    @Override
    public void confirmed(long index) {
        tokens.acceptLoginsAfter(index);
    }

    @Override
    public void failed(DropReason reason) {
        if (reason == DropReason.TIMEOUT) { // otherwise the log has stopped
            find();
        }
    }
}
