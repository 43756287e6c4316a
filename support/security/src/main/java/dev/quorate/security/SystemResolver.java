/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.security.CertificateHosts;
import dev.quorate.log.Logs;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Hashtable;
import java.util.List;
import javax.naming.Context;
import javax.naming.NamingEnumeration;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;
import org.slf4j.Logger;

/**
 * Uses the resolver of the operating system and its name servers. The resolver returns only one name of an address, but
 * a Kubernetes pod has one for each of its services.
 */
final class SystemResolver implements CertificateHosts.Resolver {
    private static final Logger LOG = Logs.of(SystemResolver.class);
    private static final String POINTER = "PTR";

    @Override
    public List<InetAddress> addressesOf(String name) {
        try {
            return List.of(InetAddress.getAllByName(name));
        } catch (UnknownHostException e) {
            LOG.debug("cannot resolve the name {} of a certificate", name, e);
            return List.of();
        }
    }

    @Override
    public List<String> namesOf(InetAddress address) {
        List<String> names = new ArrayList<>();
        names.add(address.getCanonicalHostName()); // returns the address itself if it has no name
        try {
            addPointers(address, names);
        } catch (NamingException e) {
            LOG.debug("cannot look up the PTR records of {}", address, e);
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
