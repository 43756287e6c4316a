/* SPDX-License-Identifier: Apache-2.0 */
package example;

import io.grpc.netty.NettyServerBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.context.event.EventListener;
import org.springframework.grpc.server.ServerBuilderCustomizer;
import org.springframework.grpc.server.lifecycle.GrpcServerStartedEvent;

/** Boot starts the server. If it found grpc-netty-shaded, it would use that, and skip the customizer without a word. */
@Configuration(proxyBeanMethods = false)
@Profile("host")
class GrpcServer {
    private volatile String transport = "another transport";

    @Bean
    ServerBuilderCustomizer<NettyServerBuilder> customizer() {
        return builder -> transport = "the plain Netty";
    }

    @EventListener
    void started(GrpcServerStartedEvent event) {
        System.out.println("gRPC listens on " + transport + ", port " + event.getPort() + ".");
    }
}
