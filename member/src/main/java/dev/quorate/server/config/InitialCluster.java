/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.url.MemberUrl;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * Names and peer URLs of the members that create a cluster. Immutable.
 *
 * @param members peer URLs by member name, sorted
 */
@API(status = API.Status.STABLE)
public record InitialCluster(SortedMap<String, List<String>> members) {
    /** Copies and sorts the members and their URLs. */
    public InitialCluster {
        SortedMap<String, List<String>> copy = new TreeMap<>();
        members.forEach((name, urls) -> copy.put(name, urls.stream().sorted().toList()));
        members = Collections.unmodifiableSortedMap(copy);
    }

    /**
     * Parses the value of {@code --initial-cluster}.
     *
     * @param text such as {@code a=http://10.0.0.1:2380,b=http://10.0.0.2:2380}; a name that occurs several times has
     *     several URLs
     * @return the members; their URLs are not validated, see {@link #normalized}
     */
    public static InitialCluster parse(String text) {
        SortedMap<String, List<String>> members = new TreeMap<>();
        for (String pair : text.split(",")) {
            if (!pair.isEmpty()) {
                int equals = pair.indexOf('=');
                String name = equals < 0 ? pair : pair.substring(0, equals);
                String url = equals < 0 ? "" : pair.substring(equals + 1).strip();
                members.computeIfAbsent(name, none -> new ArrayList<>()).add(url);
            }
        }
        return new InitialCluster(members);
    }

    /**
     * Creates a single-member cluster.
     *
     * @param urls its peer URLs
     */
    public static InitialCluster of(String name, List<String> urls) {
        SortedMap<String, List<String>> members = new TreeMap<>();
        members.put(name, urls);
        return new InitialCluster(members);
    }

    /**
     * Returns this cluster with its URLs in the notation of etcd. Member ids are computed from these texts.
     *
     * @throws IllegalArgumentException if a URL is not a valid peer URL
     */
    public InitialCluster normalized() {
        try {
            SortedMap<String, List<String>> normalized = new TreeMap<>();
            members.forEach((name, urls) -> normalized.put(
                    name, MemberUrl.list(urls).stream().map(MemberUrl::text).toList()));
            return new InitialCluster(normalized);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("error setting up initial cluster: " + e.getMessage(), e);
        }
    }

    /**
     * Returns whether a URL occurs twice.
     *
     * @return true if it does
     */
    public boolean hasDuplicateUrl() {
        List<String> all = members.values().stream().flatMap(List::stream).toList();
        return all.stream().distinct().count() < all.size();
    }

    @Override
    public String toString() {
        return members.entrySet().stream()
                .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
                .sorted()
                .collect(Collectors.joining(","));
    }
}
