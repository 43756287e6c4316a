/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.SystemTimer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives a connection with one call the frames of a faulty server, on the thread of the test. */
@Timeout(60)
class Http2ConnectionTest {
    private static final String HEADERS = frame(1, 4, 1, "\210");
    private static final String MESSAGE = frame(0, 0, 1, "\0\0\0\0\2ab");
    private static final String OK = trailers("0", "");

    private static String frame(int type, int flags, int stream, String payload) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Http2Connection.frame(out, type, flags, stream, Mutations.bytes(payload), 0, payload.length());
        return Mutations.input(out.toByteArray());
    }

    private static String trailers(String status, String message) {
        return frame(1, 5, 1, "\0\13grpc-status\1" + status + "\0\14grpc-message" + (char) message.length() + message);
    }

    private static Socket socket(String received) {
        InputStream in = new ByteArrayInputStream(Mutations.bytes(received));
        return new Socket() {
            @Override
            public InputStream getInputStream() {
                return in;
            }

            @Override
            public OutputStream getOutputStream() {
                return OutputStream.nullOutputStream();
            }
        };
    }

    /** Returns the messages of the call. Throws its status, or an {@link IOException} if the connection has failed. */
    private static List<String> call(String frames) throws IOException {
        ClientSettings settings = new ClientSettings(
                List.of(),
                ClientSettings.Certificates.NONE,
                ClientSettings.Credentials.NONE,
                0,
                0,
                0,
                ClientSettings.Sizes.DEFAULT);
        Socket socket = socket(frames);
        GrpcStream stream;
        try (Http2Connection connection = new Http2Connection(socket, Endpoint.parse("a:1"), false, settings)) {
            stream = connection.start("a/B", Map.of(), Bytes.EMPTY);
            while (socket.getInputStream().available() > 0) {
                connection.readFrame();
            }
        }
        List<String> messages = new ArrayList<>();
        Deadline never = Deadline.none(new SystemTimer());
        for (Bytes next = stream.receive(never); next != null; next = stream.receive(never)) {
            messages.add(Mutations.input(next));
        }
        return messages;
    }

    private final Mutations mutations = new Mutations(IOException.class, frames -> {
        try {
            call(frames);
        } catch (EtcdException e) {
            assertThat(e.getMessage()).isNotNull();
        }
    });

    @Test
    void readsOrRefusesMutatedFrames() {
        String settings = frame(4, 0, 0, "\0\4\0\1\0\0") + frame(6, 0, 0, "12345678") + frame(8, 0, 1, "\0\0\1\0");
        String continued = frame(1, 0x28, 1, "\1\0\0\0\0\0\210\0") + frame(9, 4, 1, "\0\1a\1b");

        mutations.checkMutationsOf(
                settings + HEADERS + MESSAGE + OK,
                continued + frame(0, 8, 1, "\1\0\0\0\0") + frame(0, 0, 1, "\0\1a") + trailers("5", "a%20b+"),
                HEADERS + frame(3, 0, 1, "\0\0\0\10") + frame(7, 0, 0, "\0\0\0\1\0\0\0\0"));
    }

    @Test
    void readsLongInputsInProportionToTheirSize() {
        assertThat(mutations.checkLargest(1 << 20, HEADERS, MESSAGE, OK)).isTrue();
        assertThat(mutations.checkLargest(1 << 20, frame(0, 0, 1, "\0\177\0\0\0"), MESSAGE, OK))
                .isTrue();
        assertThat(mutations.checkLargest(2 << 20, frame(1, 0, 1, ""), frame(9, 0, 1, "\210".repeat(99)), ""))
                .isFalse();
    }

    @Test
    void joinsMessagesAcrossPaddedFrames() throws IOException {
        assertThat(call(HEADERS + frame(0, 8, 1, "\1\0\0\0-") + frame(0, 0, 1, "\0\1c") + MESSAGE + OK))
                .containsExactly("c", "ab");
    }

    @ParameterizedTest
    @CsvSource({"0, 8, ''", "0, 8, 9", "1, 12, ''", "3, 0, abc", "7, 0, abc", "8, 0, ''"})
    void refusesAFrameThatIsTooShort(int type, int flags, String payload) {
        assertThatIOException()
                .isThrownBy(() -> call(frame(type, flags, 1, payload)))
                .withMessageContaining("too short");
    }

    @Test
    void keepsAStatusWhoseMessageHasAnInvalidEscape() {
        assertThatThrownBy(() -> call(trailers("5", "100%")))
                .isInstanceOfSatisfying(
                        EtcdException.class, e -> assertThat(e.code()).isEqualTo(StatusCode.NOT_FOUND))
                .hasMessage("100%");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\0\0", "\0\0\0\0\2a"})
    void failsACallThatEndsWithinAMessage(String data) {
        assertThatThrownBy(() -> call(HEADERS + frame(0, 0, 1, data) + OK))
                .isInstanceOfSatisfying(
                        EtcdException.class, e -> assertThat(e.code()).isEqualTo(StatusCode.INTERNAL));
    }
}
