/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.Quorate;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.apiguardian.api.API;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives each test a new store. The test and its {@code @BeforeEach} and {@code @AfterEach} methods declare what they
 * need as parameters, which all refer to that store:
 *
 * <ul>
 *   <li>{@link Quorate}: a client with all permissions, the same for all these methods;
 *   <li>{@link Endpoint @Endpoint} {@code URI}: a port for any etcd client;
 *   <li>{@link TestCluster}, optionally with {@link Members @Members}: members that can fail;
 *   <li>{@link TestCertificate}: what a client needs to trust the endpoint, if it has {@link #tls}.
 * </ul>
 *
 * <p>The store is one member in memory, unless a parameter asks for a cluster. It is closed after the last
 * {@code @AfterEach} method. The annotation of a method replaces that of its class, and that of a nested class replaces
 * that of the enclosing one.
 *
 * <p>The dynamic tests of one {@code @TestFactory} share a store. Constructors and {@code @BeforeAll} methods cannot
 * declare these parameters. Calls of the client time out after 2 minutes, or after 10 s if the test also declares a
 * cluster.
 */
@API(status = API.Status.STABLE)
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(QuorateExtension.class)
public @interface QuorateTest {
    /**
     * Returns whether the endpoints serve TLS, with a generated certificate.
     *
     * @return false for plain text
     */
    boolean tls() default false;

    /**
     * Returns the users of the endpoints.
     *
     * @return if there are any, authentication is enabled
     */
    User[] users() default {};

    /**
     * Returns flags of the server for each member.
     *
     * @return such as {@code "max-txn-ops=1000"}
     */
    String[] settings() default {};

    /** A user, as in {@link TestCluster.Builder#user(String, String, String)}. */
    @Documented
    @Retention(RetentionPolicy.RUNTIME)
    @Target({})
    @interface User {
        /**
         * Returns the name.
         *
         * @return {@code root} for the administrator
         */
        String name();

        /**
         * Returns the password.
         *
         * @return not empty
         */
        String password();

        /**
         * Returns the prefix of the keys that the user may read and write.
         *
         * @return empty for all keys
         */
        String prefix() default "";
    }
}
