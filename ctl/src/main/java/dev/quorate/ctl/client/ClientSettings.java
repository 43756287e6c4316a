/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import dev.quorate.client.RemoteSettings.Credentials;
import dev.quorate.ctl.channel.ChannelFactory;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Settings of a client.
 *
 * @param endpoints addresses of the servers, such as {@code 127.0.0.1:2379} or {@code https://host:2379}
 * @param channels certificates, pings and limits of messages
 * @param credentials user or token
 * @param dialTimeoutNanos time limit of the login; 0 for none
 */
@API(status = API.Status.INTERNAL)
public record ClientSettings(
        List<String> endpoints, ChannelFactory channels, Credentials credentials, long dialTimeoutNanos) {
    /** Returns a copy with a single endpoint. */
    public ClientSettings withEndpoint(String endpoint) {
        return new ClientSettings(List.of(endpoint), channels, credentials, dialTimeoutNanos);
    }

    /** Returns a copy that sends a token, unless that is empty, and never logs in. */
    public ClientSettings withToken(String token) {
        return new ClientSettings(endpoints, channels, new Credentials("", "", token), dialTimeoutNanos);
    }
}
