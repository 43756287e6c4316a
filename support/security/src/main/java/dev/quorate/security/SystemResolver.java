/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.security.CertificateHosts;
import dev.quorate.logging.Logs;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.Hashtable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import javax.naming.Context;
import javax.naming.NamingEnumeration;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;
import org.slf4j.Logger;

/**
 * Uses the resolver of the operating system and its name servers. The resolver returns only one name of an address, but
 * a Kubernetes pod has one for each of its services.
 *
 * <p>A check waits for DNS for at most {@value #WAIT_MILLIS} ms in total, because its thread holds the lock of the TLS
 * engine, which the event loop needs to close the connection. Each lookup has a thread of its own, so that a name in
 * {@code /etc/hosts} waits for no other. While a lookup is pending, its previous answer counts. Thread-safe.
 */
final class SystemResolver implements CertificateHosts.Resolver {
    static final int LOOKUPS_MAX = 512;
    static final String FIRST_NAME = "(reverse lookup)";
    static final String ALL_NAMES = "(PTR records)";
    private static final String POINTER = "PTR";
    private static final long WAIT_MILLIS = 500;
    private static final Logger LOG = Logs.of(SystemResolver.class);

    private final BiFunction<InetAddress, String, List<String>> dns;
    private final long waitMillis;
    private final Map<List<?>, Lookup> lookups = new LinkedHashMap<>(16, 0.75f, true); // guarded by this

    private record Lookup(CompletableFuture<List<String>> result, List<String> previous) {}

    SystemResolver() {
        this(SystemResolver::lookUp, WAIT_MILLIS);
    }

    SystemResolver(BiFunction<InetAddress, String, List<String>> dns, long waitMillis) {
        this.dns = dns;
        this.waitMillis = waitMillis;
    }

    @Override
    public boolean hasName(InetAddress address, List<String> candidates, Predicate<String> accepted)
            throws CertificateException {
        var matched = new CompletableFuture<Boolean>().completeOnTimeout(false, waitMillis, TimeUnit.MILLISECONDS);
        List<Lookup> started = new ArrayList<>(List.of(start(address, FIRST_NAME)));
        candidates.forEach(name -> started.add(start(address, name)));
        // The last query always goes to a name server, so /etc/hosts gets a head start.
        endOf(started, accepted, matched)
                .completeOnTimeout(false, waitMillis / 10, TimeUnit.MILLISECONDS)
                .join();
        if (!matched.getNow(false)) {
            started.add(start(address, ALL_NAMES));
            endOf(started, accepted, matched).join();
        }
        boolean pending = started.stream().anyMatch(one -> !one.result().isDone());
        boolean found = started.stream()
                .flatMap(one -> one.result().getNow(one.previous()).stream())
                .anyMatch(accepted);
        if (pending && !found) {
            throw new CertificateException("tls: DNS has not answered in time for " + address.getHostAddress());
        }
        return found;
    }

    /** Completes when all lookups have finished, or with {@code matched}, which the first accepted name completes. */
    private static CompletableFuture<Object> endOf(
            List<Lookup> started, Predicate<String> accepted, CompletableFuture<Boolean> matched) {
        CompletableFuture<?>[] results = started.stream()
                .map(one -> one.result().thenApply(got -> got.stream().anyMatch(accepted) && matched.complete(true)))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.anyOf(matched, CompletableFuture.allOf(results));
    }

    /** Joins the pending lookup, or starts one. Only finished lookups are evicted, so the cache bounds the threads. */
    private synchronized Lookup start(InetAddress address, String query) {
        Lookup last = lookups.get(List.of(address, query));
        if (last != null && !last.result().isDone()) {
            return last;
        }
        Lookup next = new Lookup(
                new CompletableFuture<>(),
                last == null ? List.of() : last.result().join());
        if (last == null && lookups.size() == LOOKUPS_MAX) {
            lookups.values().stream()
                    .filter(old -> old.result().isDone())
                    .findFirst()
                    .ifPresent(lookups.values()::remove);
        }
        if (last != null || lookups.size() < LOOKUPS_MAX) {
            Thread thread =
                    new Thread(() -> next.result().complete(dns.apply(address, query)), "quorate-certificate-dns");
            thread.setUncaughtExceptionHandler((failed, cause) -> {
                next.result().complete(List.of());
                LOG.warn("cannot look up the names of {}", address, cause);
            });
            thread.setDaemon(true);
            thread.start();
            lookups.put(List.of(address, query), next);
        }
        return next;
    }

    /** Returns the names of an address that one query finds. Any query but the two constants is a host name. */
    private static List<String> lookUp(InetAddress address, String query) {
        List<String> names = new ArrayList<>();
        try {
            if (query.equals(ALL_NAMES)) {
                addPointers(address, names);
            } else if (query.equals(FIRST_NAME)) {
                names.add(address.getCanonicalHostName()); // returns the address itself if it has no name
            } else if (List.of(InetAddress.getAllByName(query)).contains(address)) {
                names.add(query);
            }
        } catch (UnknownHostException | NamingException e) {
            LOG.debug("the query {} for the certificate of {} has failed", query, address, e);
        }
        return names;
    }

    /**
     * Adds the names in the PTR records of an address. This use of JNDI is safe: the context is DNS, the name consists
     * of digits, and only records are read.
     */
    @SuppressWarnings({"BanJNDI", "JdkObsolete"})
    private static void addPointers(InetAddress address, List<String> names) throws NamingException {
        Hashtable<String, String> settings = new Hashtable<>();
        settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        settings.put("com.sun.jndi.dns.timeout.initial", "1000");
        settings.put("com.sun.jndi.dns.timeout.retries", "2");
        InitialDirContext servers = new InitialDirContext(settings);
        try {
            Attribute pointers = servers.getAttributes(pointerName(address.getAddress()), new String[] {POINTER})
                    .get(POINTER);
            if (pointers != null) {
                NamingEnumeration<?> all = pointers.getAll();
                while (all.hasMore()) {
                    names.add(String.valueOf(all.next()).replaceAll("\\.$", ""));
                }
            }
        } finally {
            servers.close();
        }
    }

    /** Returns the DNS name of the PTR records of an address, such as {@code 4.3.2.1.in-addr.arpa}. */
    static String pointerName(byte... address) {
        StringBuilder name = new StringBuilder();
        for (int i = address.length - 1; i >= 0; i--) {
            int octet = address[i] & 0xFF;
            if (address.length == 4) {
                name.append(octet).append('.');
            } else {
                name.append(Integer.toHexString(octet & 0xF)).append('.');
                name.append(Integer.toHexString(octet >> 4)).append('.');
            }
        }
        return name.append(address.length == 4 ? "in-addr.arpa" : "ip6.arpa").toString();
    }
}
