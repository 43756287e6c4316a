/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** Instances take turns at sending invoices. Their lock is in the database that they use anyway. */
@SpringBootApplication(proxyBeanMethods = false)
public class Invoices {
    /** Sends five invoices, and exits. */
    public static void main(String[] arguments) {
        SpringApplication.run(Invoices.class, arguments).close();
    }

    @Bean
    ApplicationRunner sender(Quorate store, TransactionTemplate transaction, JdbcTemplate jdbc) {
        return arguments -> {
            for (int i = 0; i < 5; i++) {
                // The lock is no part of the transaction. It encloses it, so that the next holder sees the commit.
                try (Hold hold = store.lock("invoices")) {
                    Long number = transaction.execute(status -> addInvoice(jdbc));
                    System.out.println("sending invoice " + number + " with fencing token " + hold.token());
                    Thread.sleep(500);
                }
            }
        };
    }

    private static Long addInvoice(JdbcTemplate jdbc) {
        jdbc.execute("CREATE TABLE IF NOT EXISTS example_invoice (number bigint PRIMARY KEY)");
        return jdbc.queryForObject(
                "INSERT INTO example_invoice SELECT count(*) + 1 FROM example_invoice RETURNING number", Long.class);
    }
}
