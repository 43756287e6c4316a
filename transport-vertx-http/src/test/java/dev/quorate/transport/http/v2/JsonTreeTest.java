/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class JsonTreeTest {
    @Test
    void readsOrRefusesMutatedBodies() {
        Mutations mutations = new Mutations(IOException.class, text -> {
            JsonTree body = JsonTree.parse(Bytes.wrap(Mutations.bytes(text)));
            assertThat(body.text("role")).isNotNull();
            assertThat(body.object("grant").object("kv").texts("read")).doesNotContainNull();
        });

        mutations.checkMutationsOf("{\"role\":\"a\\n\",\"Grant\":{\"kv\":{\"read\":[\"/a*\",\"\"],\"write\":null}}}");
    }

    @Test
    void keepsNoNamesOfEarlierRequests() throws IOException {
        Bytes body = Bytes.utf8("{\"name\":\"\"}");
        String earlier = JsonTree.parse(body).fields().keySet().iterator().next();
        assertThat(JsonTree.parse(body).fields().keySet())
                .singleElement()
                .isEqualTo(earlier)
                .isNotSameAs(earlier);
    }
}
