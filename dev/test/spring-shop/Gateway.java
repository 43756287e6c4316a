/* SPDX-License-Identifier: Apache-2.0 */
package example;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** Spring Cloud Gateway in front of the shop. It gets its routes from service discovery. */
@EnableAutoConfiguration
public class Gateway {
    public static void main(String[] arguments) {
        SpringApplication.run(Gateway.class, arguments);
    }
}
