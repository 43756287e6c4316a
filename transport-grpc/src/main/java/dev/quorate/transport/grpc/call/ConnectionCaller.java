/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.security.CommonName;
import dev.quorate.api.text.AddressText;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Caller of the requests of a connection that have no token. Kept in the attributes of the connection, so that it is
 * built once and not for each request.
 */
@API(status = API.Status.INTERNAL)
public final class ConnectionCaller {
    private static final Attributes.Key<Caller> KEY = Attributes.Key.create("dev.quorate.caller");
    private static final Caller UNKNOWN = Caller.client("", "", "");

    private ConnectionCaller() {}

    /** Returns the caller of a connection; one without name and address if {@link #attach} was not called. */
    static Caller of(Attributes connection) {
        Caller caller = connection.get(KEY);
        return caller == null ? UNKNOWN : caller;
    }

    /**
     * Returns the attributes with the caller and the local address of a connection.
     *
     * @param context handler of a connection after its TLS handshake, if any
     */
    public static Attributes attributesOf(ChannelHandlerContext context) {
        Caller caller = Caller.client(
                "",
                certificateName(context.pipeline().get(SslHandler.class)),
                AddressText.of(context.channel().remoteAddress()));
        return Attributes.newBuilder()
                .set(KEY, caller)
                .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, context.channel().localAddress())
                .build();
    }

    /** Adds attributes to the event by which grpc-netty starts a connection; returns other events as they are. */
    public static Object attach(Attributes attributes, Object event) {
        if (!(event instanceof ProtocolNegotiationEvent start)) {
            return event;
        }
        return InternalProtocolNegotiationEvent.withAttributes(
                start,
                InternalProtocolNegotiationEvent.getAttributes(start).toBuilder()
                        .setAll(attributes)
                        .build());
    }

    /** Returns the common name in the certificate of a client; empty if it has none. */
    public static String certificateName(@Nullable SslHandler tls) {
        if (tls == null) {
            return "";
        }
        try {
            return CommonName.of((X509Certificate) tls.engine().getSession().getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException e) {
            return ""; // the client has sent no certificate
        }
    }
}
