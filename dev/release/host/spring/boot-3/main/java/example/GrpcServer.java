/* SPDX-License-Identifier: Apache-2.0 */
package example;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;

/** Boot 3.5 has no gRPC server, so the application starts one. */
@Configuration(proxyBeanMethods = false)
@Profile("host")
class GrpcServer {
    @Bean(destroyMethod = "shutdownNow")
    Server server(Greetings greetings) throws IOException {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(greetings)
                .build()
                .start();
        System.out.println("gRPC listens on the plain Netty, port " + server.getPort() + ".");
        return server;
    }
}
