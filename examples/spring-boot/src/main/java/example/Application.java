/* SPDX-License-Identifier: Apache-2.0 */
package example;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Instances on one store share the {@link ReportJob} and elect a leader. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableScheduling
public class Application {
    @Value("${instance}")
    private String instance;

    /** Starts one instance. */
    public static void main(String[] arguments) {
        SpringApplication.run(Application.class, arguments);
    }

    @Bean
    LockRegistryLeaderInitiator election(LockRegistry<?> locks) {
        return new LockRegistryLeaderInitiator(locks, new DefaultCandidate(instance, "coordinator"));
    }

    @EventListener(OnGrantedEvent.class)
    void granted() {
        System.out.println(instance + " leads");
    }

    @EventListener(OnRevokedEvent.class)
    void revoked() {
        System.out.println(instance + " follows");
    }
}
