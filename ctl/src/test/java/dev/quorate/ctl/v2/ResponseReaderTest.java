/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.migrate.live.V2Client.Response;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ResponseReaderTest {
    @Test
    void readsOrRefusesMutatedResponses() {
        Mutations mutations = new Mutations(
                ExitException.class,
                body -> ResponseReader.read(new Response(200, Map.of(), Bytes.wrap(Mutations.bytes(body)))));

        mutations.checkMutationsOf("""
            {"action":"get","node":{"dir":true,"nodes":[{"key":"/a","value":"1","ttl":5,"createdIndex":2}]},
            "prevNode":{"key":null}}""");
    }
}
