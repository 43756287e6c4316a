/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.dns;

import dev.quorate.api.discovery.ServiceEndpoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Hashtable;
import java.util.List;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;
import org.apiguardian.api.API;

/**
 * Look-up of SRV records with the search list of the resolver, which JNDI ignores. Immutable.
 *
 * <p>Source: {@code resolv.conf(5)}; etcd v3.7.1, {@code client/pkg/srv/srv.go}.
 */
@API(status = API.Status.INTERNAL)
public final class SrvLookup {
    private static final String NO_SUCH_HOST = "no such host";
    private static final String DOTS_OPTION = "ndots:";

    private final List<String> searchDomains;
    private final int dotsMin; // a name with fewer dots is tried in the search domains first
    private final String servers;

    /**
     * Creates a look-up.
     *
     * @param configuration text of {@code resolv.conf}
     * @param servers DNS servers as URLs of JNDI; empty for those of the platform
     */
    SrvLookup(String configuration, String servers) {
        List<String> domains = List.of();
        int dots = 1;
        for (String line : configuration.lines().toList()) {
            List<String> words = List.of(line.replaceFirst("[#;].*", "").strip().split("\\s+", -1));
            if (words.get(0).equals("search") || words.get(0).equals("domain")) {
                domains = words.subList(1, words.size());
            } else if (words.get(0).equals("options")) {
                for (String option : words) {
                    if (option.matches(DOTS_OPTION + "[0-9]{1,9}")) {
                        dots = Integer.parseInt(option.substring(DOTS_OPTION.length()));
                    }
                }
            }
        }
        this.searchDomains = domains;
        this.dotsMin = dots;
        this.servers = servers;
    }

    /** Returns the look-up of the platform. The system property {@code java.naming.provider.url} sets other servers. */
    public static SrvLookup ofPlatform() {
        String servers = System.getProperty(Context.PROVIDER_URL, "");
        try {
            return new SrvLookup(Files.readString(Path.of("/etc/resolv.conf"), StandardCharsets.ISO_8859_1), servers);
        } catch (IOException e) {
            return new SrvLookup("", servers); // not every platform has the file
        }
    }

    /**
     * Returns the name of a service of etcd, such as {@code _etcd-client-ssl}.
     *
     * @param role {@code client} or {@code server}
     * @param suffix distinguishes the clusters of a domain; empty for none
     */
    public static String service(String role, String scheme, String suffix) {
        return "_etcd-" + role + (scheme.equals("https") ? "-ssl" : "") + (suffix.isEmpty() ? "" : "-" + suffix);
    }

    /**
     * Returns the endpoints for clients of a domain, those with TLS first.
     *
     * @throws IOException if there is none
     */
    public List<ServiceEndpoint> clientEndpoints(String domain, String suffix) throws IOException {
        List<ServiceEndpoint> endpoints = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (String scheme : List.of("https", "http")) {
            try {
                endpoints.addAll(endpoints(service("client", scheme, suffix) + "._tcp." + domain, scheme));
            } catch (IOException e) {
                problems.add(e.getMessage());
            }
        }
        if (endpoints.isEmpty()) {
            throw new IOException("dns lookup errors: " + String.join(" and ", problems));
        }
        return endpoints;
    }

    /**
     * Reads the records of a name. A name that ends with a dot is not tried in the search domains.
     *
     * @param scheme scheme of the returned endpoints
     * @return one endpoint or more
     * @throws IOException if there is no record
     */
    public List<ServiceEndpoint> endpoints(String name, String scheme) throws IOException {
        NamingException failure = null;
        for (String candidate : candidates(name)) {
            try {
                return query(candidate, scheme);
            } catch (NamingException e) {
                if (failure == null || failure instanceof NameNotFoundException) {
                    failure = e;
                }
            }
        }
        String reason =
                failure == null || failure instanceof NameNotFoundException ? NO_SUCH_HOST : failure.getMessage();
        throw new IOException("lookup " + name + ": " + reason, failure);
    }

    private List<String> candidates(String name) {
        if (name.endsWith(".")) {
            return List.of(name);
        }
        List<String> names = new ArrayList<>();
        searchDomains.stream().filter(domain -> !domain.equals(".")).forEach(domain -> names.add(name + "." + domain));
        long dots = name.chars().filter(each -> each == '.').count();
        names.add(dots >= dotsMin ? 0 : names.size(), name);
        return List.copyOf(names);
    }

    /** Queries one name. This use of JNDI is safe: the context is DNS, and only records are read. */
    @SuppressWarnings({"BanJNDI", "JdkObsolete"})
    private List<ServiceEndpoint> query(String name, String scheme) throws NamingException {
        Hashtable<String, String> environment = new Hashtable<>();
        environment.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        if (!servers.isEmpty()) {
            environment.put(Context.PROVIDER_URL, servers);
        }
        InitialDirContext dns = new InitialDirContext(environment);
        try {
            Attribute records = dns.getAttributes(name, new String[] {"SRV"}).get("SRV");
            if (records == null) {
                throw new NameNotFoundException(name);
            }
            List<ServiceEndpoint> endpoints = new ArrayList<>();
            for (int i = 0; i < records.size(); i++) {
                String[] fields = String.valueOf(records.get(i)).split(" ", -1); // priority, weight, port, target
                endpoints.add(new ServiceEndpoint(
                        scheme,
                        fields[3].replaceFirst("\\.$", ""),
                        Integer.parseInt(fields[2]),
                        Integer.parseInt(fields[0]),
                        Integer.parseInt(fields[1])));
            }
            return endpoints;
        } finally {
            dns.close();
        }
    }
}
