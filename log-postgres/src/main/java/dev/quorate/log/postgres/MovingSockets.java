/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.SocketFactory;
import org.apiguardian.api.API;

/** Sockets that count the traffic of a thread, so that a slow transfer is not taken for a hung one. */
@API(status = API.Status.INTERNAL)
public final class MovingSockets extends SocketFactory {
    private static final int PIECE_BYTES = 16 << 10;
    private static final ScopedValue<AtomicLong> MOVED = ScopedValue.newInstance();

    /** Called by the driver. */
    public MovingSockets() {}

    /** Runs a task, and adds to a counter the bytes that it reads and writes. */
    static void count(AtomicLong moved, Runnable task) {
        ScopedValue.where(MOVED, moved).run(task);
    }

    private static int moved(int bytes) {
        if (MOVED.isBound()) {
            MOVED.get().addAndGet(bytes);
        }
        return bytes;
    }

    @Override
    public Socket createSocket() {
        return new Socket() {
            @Override
            public InputStream getInputStream() throws IOException {
                return new FilterInputStream(super.getInputStream()) {
                    @Override
                    public int read(byte[] target, int offset, int length) throws IOException {
                        return moved(in.read(target, offset, length));
                    }
                };
            }

            @Override
            public OutputStream getOutputStream() throws IOException {
                return new FilterOutputStream(super.getOutputStream()) {
                    @Override
                    public void write(byte[] source, int offset, int length) throws IOException {
                        for (int done = 0; done < length; done += PIECE_BYTES) {
                            int piece = Math.min(PIECE_BYTES, length - done);
                            out.write(source, offset + done, piece);
                            moved(piece);
                        }
                    }
                };
            }
        };
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        throw unused();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) throws IOException {
        throw unused();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        throw unused();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) throws IOException {
        throw unused();
    }

    private static SocketException unused() {
        return new SocketException("the driver is expected to connect its sockets itself");
    }
}
