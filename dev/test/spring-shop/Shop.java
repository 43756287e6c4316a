/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Quorate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.Executors;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.LockProviderToUse;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** The application of dev/test/spring. Its instances share a job, and call each other through the load balancer. */
@SpringBootApplication
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "1h") // so a missed unlock stops the job for the rest of the test
public class Shop {
    private static final String PID = String.valueOf(ProcessHandle.current().pid());
    private static volatile boolean warm;

    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }

    @Bean
    @LoadBalanced
    RestClient.Builder loadBalanced() {
        return RestClient.builder();
    }

    @Bean
    LockProvider keptAlive(ExtensibleLockProvider provider) {
        return new KeepAliveLockProvider(provider, Executors.newSingleThreadScheduledExecutor());
    }

    /** Keeps both connections of the pool, if there is one, because the store must need neither. */
    @Bean
    ApplicationRunner exhaustPool(ObjectProvider<DataSource> pools) {
        return arguments -> {
            for (DataSource pool : pools) {
                if (pool.getConnection().getAutoCommit() || pool.getConnection().getAutoCommit()) {
                    throw new IllegalStateException("autocommit is on");
                }
            }
        };
    }

    /** Takes long enough for a request to arrive if the instance were offered meanwhile. */
    @Bean
    ApplicationRunner warmUp() {
        return arguments -> {
            Thread.sleep(2000);
            warm = true;
        };
    }

    @Component
    public static class Job {
        @Scheduled(fixedDelay = 200)
        @SchedulerLock(name = "job")
        @LockProviderToUse("keptAlive")
        public void run() throws IOException, InterruptedException {
            Files.writeString(Path.of("runs"), "begin " + PID + "\n", StandardOpenOption.APPEND);
            Thread.sleep(2000); // longer than the shutdown delay, so the job is still running when the scheduler stops
            Files.writeString(Path.of("runs"), "end " + PID + "\n", StandardOpenOption.APPEND);
        }
    }

    @RestController
    public static class Endpoints {
        private final RestClient client;
        private final Quorate store;

        Endpoints(@LoadBalanced RestClient.Builder builder, Quorate store) {
            this.client = builder.build();
            this.store = store;
        }

        @GetMapping("/pid")
        String pid() throws IOException {
            if (!warm) {
                Files.writeString(Path.of("unready"), PID);
            }
            return PID;
        }

        @GetMapping("/call")
        String call() {
            return client.get().uri("http://shop/pid").retrieve().body(String.class);
        }

        @GetMapping("/raft-leader")
        boolean raftLeader() {
            var status = store.services().maintenance().status().join();
            return status.leader() == status.header().memberId();
        }
    }
}
