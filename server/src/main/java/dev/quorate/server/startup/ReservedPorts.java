/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.startup;

import dev.quorate.api.text.FailureText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.member.runtime.OpenParts;
import dev.quorate.server.boot.BootException;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * Ports that are bound but do not listen, from the beginning of a start until their transport takes over. Other
 * programs cannot listen on them meanwhile, and no probe takes the member for ready: Linux refuses a connection, and
 * macOS drops the attempt, so that the client waits.
 *
 * <p>Socket files are only checked: until the data directory is locked, a file may belong to a running member.
 *
 * <p>Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class ReservedPorts implements AutoCloseable {
    private final OpenParts sockets = new OpenParts(BootException::new);
    private final boolean reusePort;
    private final Path dataDir;

    public ReservedPorts(boolean reusePort, Path dataDir) {
        this.reusePort = reusePort;
        this.dataDir = dataDir;
    }

    /**
     * Binds the addresses of URLs. A URL with port 0 needs no reservation.
     *
     * @throws BootException if an address cannot be used
     */
    public void reserve(List<String> urls) {
        Set<String> addresses = new HashSet<>();
        for (String text : urls) {
            MemberUrl url = MemberUrl.parse(text);
            try {
                if (url.isUnix()) {
                    checkCreatable(Path.of(url.address()), dataDir);
                } else if (url.port() > 0 && addresses.add(url.address())) {
                    bind(addressOf(url));
                }
            } catch (IOException e) {
                throw new BootException(
                        "listen " + (url.isUnix() ? "unix " : "tcp ") + url.address() + ": bind: " + FailureText.of(e),
                        e);
            }
        }
    }

    private static InetSocketAddress addressOf(MemberUrl url) throws UnknownHostException {
        InetSocketAddress address = url.host().isEmpty()
                ? new InetSocketAddress(url.port())
                : new InetSocketAddress(url.host(), url.port());
        if (address.isUnresolved()) {
            throw new UnknownHostException("unknown host");
        }
        return address;
    }

    /**
     * Only a socket without SO_REUSEADDR excludes other sockets that do not listen yet. The option is needed while
     * connections of an earlier process are in TIME_WAIT, and is cleared again after the bind.
     */
    private void bind(InetSocketAddress address) throws IOException {
        try {
            open(false).bind(address);
        } catch (BindException e) {
            open(true).bind(address).setOption(StandardSocketOptions.SO_REUSEADDR, false);
        }
    }

    private SocketChannel open(boolean reuseAddress) throws IOException {
        SocketChannel socket = sockets.own(SocketChannel.open());
        socket.setOption(StandardSocketOptions.SO_REUSEADDR, reuseAddress);
        if (reusePort && socket.supportedOptions().contains(StandardSocketOptions.SO_REUSEPORT)) {
            socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
        }
        return socket;
    }

    /** Releases the ports. */
    @Override
    public void close() {
        sockets.close();
    }

    /**
     * Removes socket files that a killed process has left at the listen addresses.
     *
     * @param urls listen URLs; those without a socket file are ignored
     */
    public static void removeStaleSockets(List<String> urls) {
        for (String url : urls) {
            MemberUrl parsed = MemberUrl.parse(url);
            if (parsed.isUnix()) {
                removeStaleSockets(Path.of(parsed.address()));
            }
        }
    }

    /**
     * Checks that a socket can be created, without changing a file.
     *
     * @param dataDir the data directory, which the member creates with its parents before the socket
     */
    private static void checkCreatable(Path file, Path dataDir) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS) && !isSocket(file)) {
            throw new IOException("the file exists and is not a socket");
        }
        Path directory = file.toAbsolutePath().resolveSibling("");
        if (Files.isDirectory(directory)) {
            if (!Files.isWritable(directory)) {
                throw new IOException("the directory " + directory + " is not writable");
            }
        } else if (!dataDir.toAbsolutePath().normalize().startsWith(directory.normalize())) {
            throw new IOException("the directory " + directory + " does not exist");
        }
    }

    private static boolean isSocket(Path file) throws IOException {
        return Files.exists(file, LinkOption.NOFOLLOW_LINKS)
                && Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                        .isOther();
    }

    private static void removeStaleSockets(Path file) {
        try {
            if (isSocket(file)) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new BootException("cannot remove the old socket " + file + ": " + FailureText.of(e), e);
        }
    }
}
