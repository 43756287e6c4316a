/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResponsePartsTest {
    private static final Bytes MESSAGE = Bytes.utf8("abcdef");
    private static final List<Bytes> PARTS =
            List.of(Bytes.EMPTY, MESSAGE.slice(0, 2), Bytes.EMPTY, MESSAGE.slice(2, 6), Bytes.EMPTY);

    @Test
    void returnsEachByteOnceWhetherItIsReadOrDrained() throws IOException {
        for (int read = 0; read <= MESSAGE.length(); read++) {
            ResponseParts response = new ResponseParts(PARTS);
            ByteArrayOutputStream received = new ByteArrayOutputStream();
            received.write(response.readNBytes(read));

            assertThat(response.available()).isEqualTo(MESSAGE.length() - read);
            assertThat(response.drainTo(received)).isEqualTo(MESSAGE.length() - read);
            assertThat(received.toByteArray()).isEqualTo(MESSAGE.toArray());
            assertThat(response.read()).isEqualTo(-1);
        }
    }
}
