/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.platform.Clock;
import dev.quorate.migrate.store.V2Node;
import dev.quorate.migrate.store.V2Store;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Runs a program that converts the nodes.
 *
 * <p>The program reads each node as a JSON object and writes each key as {@code mvccpb.KeyValue}, preceded by its
 * length in eight bytes, little-endian. Source: etcd v3.4.45, {@code etcdctl/ctlv3/command/migrate_command.go}.
 */
@API(status = API.Status.INTERNAL)
public final class ProgramTransformer implements Transformer {
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private final ProcessBuilder program;
    private final Clock clock;

    /**
     * Creates the transformer.
     *
     * @param program the program; its standard input and output must not be redirected
     * @param clock the clock, for the remaining TTL
     */
    public ProgramTransformer(ProcessBuilder program, Clock clock) {
        this.program = program;
        this.clock = clock;
    }

    @Override
    public void transform(Iterable<V2Node> nodes, Consumer<KeyValue> keys) throws IOException {
        Process process = program.start();
        AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
        Thread writer = new Thread(
                () -> {
                    try (OutputStream out = new BufferedOutputStream(process.getOutputStream())) {
                        write(nodes, out);
                    } catch (IOException e) {
                        failure.set(e);
                    }
                },
                "migrate-transformer-input");
        writer.start();
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(process.getInputStream()))) {
            read(in, keys);
            writer.join();
            int code = process.waitFor();
            if (code != 0) {
                throw new IOException("exit status " + code);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } finally {
            process.destroy();
        }
        IOException broken = failure.get();
        if (broken != null) {
            throw new IOException("the transformer has not read all nodes", broken);
        }
    }

    private void write(Iterable<V2Node> nodes, OutputStream out) throws IOException {
        try (JsonGenerator json = new JsonFactory().createGenerator(out)) {
            json.setRootValueSeparator(null);
            for (V2Node node : nodes) {
                write(node, json);
            }
        }
    }

    private void write(V2Node node, JsonGenerator json) throws IOException {
        String path = node.path().substring(V2Store.KEYS.length());
        json.writeStartObject();
        json.writeStringField(
                "key", path.isEmpty() ? "/" : ByteText.validUtf8(path).toUtf8());
        if (node.isDirectory()) {
            json.writeBooleanField("dir", true);
        } else {
            json.writeStringField("value", ByteText.validUtf8(node.value()).toUtf8());
        }
        if (node.expiryNanos() != 0) {
            json.writeStringField(
                    "expiration", Instant.ofEpochSecond(0, node.expiryNanos()).toString());
            long nowNanos = clock.wallMillis() * 1_000_000;
            json.writeNumberField("ttl", Math.floorDiv(node.expiryNanos() - nowNanos - 1, NANOS_PER_SECOND) + 1);
        }
        writeIndex("modifiedIndex", node.modifiedIndex(), json);
        writeIndex("createdIndex", node.createdIndex(), json);
        json.writeEndObject();
    }

    private static void writeIndex(String name, long index, JsonGenerator json) throws IOException {
        if (index != 0) {
            json.writeNumberField(name, index);
        }
    }

    private static void read(DataInputStream in, Consumer<KeyValue> keys) throws IOException {
        for (int first = in.read(); first >= 0; first = in.read()) {
            long length = first;
            for (int i = 1; i < Long.BYTES; i++) {
                length |= (long) in.readUnsignedByte() << (8 * i);
            }
            if (length < 0 || length > Integer.MAX_VALUE - 8) {
                throw new IOException("the transformer has written a key of " + length + " bytes");
            }
            byte[] message = in.readNBytes((int) length);
            if (message.length < length) {
                throw new EOFException("the output of the transformer ends inside a key");
            }
            try {
                keys.accept(KeyValue.decode(Bytes.wrap(message)));
            } catch (MalformedProtoException e) {
                throw new IOException("the transformer has written a malformed key: " + e.getMessage(), e);
            }
        }
    }
}
