/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * API version that a client reports in the metadata of its calls.
 *
 * @param text the version; empty if it is not valid UTF-8
 * @param isUtf8 whether it is valid UTF-8; etcd refuses other calls
 */
record ClientVersion(String text, boolean isUtf8) {
    static final Metadata.Key<ClientVersion> KEY = InternalMetadata.keyOf("client-api-version", new Parser());

    /** Almost all clients report the same version, so the last one is kept instead of parsing it for each call. */
    private static final class Parser implements InternalMetadata.TrustedAsciiMarshaller<ClientVersion> {
        private static final class Parsed {
            final byte[] bytes;
            final ClientVersion version;

            Parsed(byte[] bytes, ClientVersion version) {
                this.bytes = bytes;
                this.version = version;
            }
        }

        private volatile Parsed last = new Parsed(new byte[0], new ClientVersion("", true));

        @Override
        public byte[] toAsciiString(ClientVersion value) {
            throw new UnsupportedOperationException("read-only key");
        }

        @Override
        public ClientVersion parseAsciiString(byte[] serialized) {
            Parsed known = last;
            if (!Arrays.equals(known.bytes, serialized)) {
                known = new Parsed(serialized.clone(), parse(serialized));
                last = known;
            }
            return known.version;
        }

        private static ClientVersion parse(byte[] text) {
            try {
                return new ClientVersion(
                        StandardCharsets.UTF_8
                                .newDecoder()
                                .decode(ByteBuffer.wrap(text))
                                .toString(),
                        true);
            } catch (CharacterCodingException e) {
                return new ClientVersion("", false);
            }
        }
    }
}
