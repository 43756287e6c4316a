/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import java.net.Socket;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/** Accepts all certificates and records the addresses of the clients that have presented one. Thread-safe. */
public final class HostRecorder extends X509ExtendedTrustManager {
    private final List<String> clients = new CopyOnWriteArrayList<>();
    private final List<String> threads = new CopyOnWriteArrayList<>();
    private final List<X509Certificate> issuers = new CopyOnWriteArrayList<>();

    /** Returns the authorities that a server names to its clients, which a test may change. */
    public List<X509Certificate> issuers() {
        return issuers;
    }

    /** Returns the addresses of the clients, as the TLS engine reports them. */
    public List<String> clients() {
        return clients;
    }

    /** Returns the names of the threads that have checked client certificates. */
    List<String> threads() {
        return threads;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {
        clients.add(String.valueOf(engine.getPeerHost()));
        threads.add(Thread.currentThread().getName());
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return issuers.toArray(X509Certificate[]::new);
    }
}
