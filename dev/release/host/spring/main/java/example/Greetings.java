/* SPDX-License-Identifier: Apache-2.0 */
package example;

import com.google.protobuf.StringValue;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.springframework.context.annotation.Profile;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** The application's own gRPC service. It answers with the property {@code greeting}, and stores that in its own H2 database. */
@Component
@Profile("host")
class Greetings implements BindableService, AutoCloseable {
    static final MethodDescriptor<StringValue, StringValue> GREET = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(StringValue.getDefaultInstance()),
                    ProtoUtils.marshaller(StringValue.getDefaultInstance()))
            .setFullMethodName("example.Greetings/Greet")
            .setType(MethodDescriptor.MethodType.UNARY)
            .build();

    private static final String URL = "jdbc:h2:./greetings;DB_CLOSE_ON_EXIT=FALSE";

    private final Environment environment;
    private final Connection database = DriverManager.getConnection(URL);

    Greetings(Environment environment) throws SQLException {
        this.environment = environment;
        database.createStatement().execute("create table greetings (text varchar primary key)");
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder("example.Greetings")
                .addMethod(GREET, ServerCalls.asyncUnaryCall((name, answer) -> {
                    String text = environment.getProperty("greeting") + " " + name.getValue();
                    try (PreparedStatement merge = database.prepareStatement("merge into greetings values (?)")) {
                        merge.setString(1, text);
                        merge.execute();
                        answer.onNext(StringValue.of(text));
                        answer.onCompleted();
                    } catch (SQLException e) {
                        answer.onError(e);
                    }
                }))
                .build();
    }

    /** On the MVStore of another version, H2 fails in one of these two shutdowns. */
    @Override
    public void close() throws SQLException {
        database.createStatement().execute("shutdown compact");
        try (Connection again = DriverManager.getConnection(URL)) {
            ResultSet row = again.createStatement()
                    .executeQuery("select h2version(), listagg(text, ', ') within group (order by text) from greetings");
            row.next();
            String report = "H2 " + row.getString(1) + " has shut down with: " + row.getString(2);
            again.createStatement().execute("shutdown immediately");
            System.out.println(report);
        }
    }
}
