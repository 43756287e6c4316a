/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Prints the address of a socket for a log or an error message. */
@API(status = API.Status.INTERNAL)
public final class AddressText {
    private AddressText() {}

    /** Returns {@code host:port} with an IPv6 address in brackets, the path of a Unix socket, or "" for null. */
    public static String of(@Nullable SocketAddress address) {
        if (!(address instanceof InetSocketAddress inet)) {
            return address == null ? "" : address.toString();
        }
        InetAddress ip = inet.getAddress();
        String host = ip == null ? inet.getHostString() : ip.getHostAddress();
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + inet.getPort();
    }

    /** Returns a network address without its port, so that a client gains no turns by opening more connections. */
    public static String hostOf(String address) {
        int port = address.lastIndexOf(':');
        return port < 0 ? address : address.substring(0, port);
    }
}
