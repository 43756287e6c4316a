/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.raft.spi.Message;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Message in the send queue of a peer.
 *
 * @param entries its entries; null if it has none
 */
@API(status = API.Status.INTERNAL)
public record OutboundMessage(Message message, @Nullable EntryBlock entries) {
    private static final int HEADER_BYTES = 128;

    /**
     * Estimates the encoded length, which is also the memory that the message occupies.
     *
     * @return bytes
     */
    public long size() {
        return HEADER_BYTES + message.context().length() + (entries == null ? 0 : entries.size());
    }
}
