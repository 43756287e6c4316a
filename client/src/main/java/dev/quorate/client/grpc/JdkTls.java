/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import io.grpc.ChannelCredentials;
import io.grpc.netty.NettySslContextChannelCredentials;
import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.security.GeneralSecurityException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** TLS of the JDK. grpc-java would prefer a BoringSSL on the class path, which refuses Ed25519 and P-521. */
final class JdkTls {
    private JdkTls() {}

    static ChannelCredentials credentials(GrpcSettings settings) {
        SSLContext context;
        try {
            context = SSLContext.getInstance("TLS");
            context.init(
                    settings.keys().toArray(KeyManager[]::new),
                    settings.trust().isEmpty() ? null : settings.trust().toArray(TrustManager[]::new),
                    null);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
        return NettySslContextChannelCredentials.create(new JdkSslContext(
                context,
                true,
                Http2SecurityUtil.CIPHERS,
                SupportedCipherSuiteFilter.INSTANCE,
                new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        "h2"),
                ClientAuth.NONE,
                null,
                false));
    }
}
