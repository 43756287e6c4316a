import dev.quorate.NamedLocks;
import dev.quorate.Quorate;
import dev.quorate.Registration;
import dev.quorate.Subscription;
import dev.quorate.View;
import dev.quorate.server.config.AutopilotConfig;
import dev.quorate.server.config.ClusterConfig;
import dev.quorate.server.config.MemberConfig;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

/** Uses a key with a TTL, a reentrant lock, a changed registration, followers, and the settings of the autopilot. */
public class Coordination {
    public static void main(String[] arguments) throws Exception {
        Duration limit = Duration.ofSeconds(40);
        try (Quorate store = Quorate.builder("file:" + arguments[0] + "/data").timeLimit(limit).startLimit(limit).open()) {
            store.put("session", "token", Duration.ofMinutes(30));
            System.out.println(store.get("session").orElseThrow().text());

            Lock lock = new NamedLocks(store, "locks/").get("job");
            lock.lock();
            System.out.println(lock.tryLock());
            lock.unlock();
            lock.unlock();

            CompletableFuture<String> changed = new CompletableFuture<>();
            CompletableFuture<String> leader = new CompletableFuture<>();
            try (Registration registration = store.registration("nodes/a", "starting");
                    View view = store.follow("nodes/", update -> update.changes().stream()
                            .filter(change -> change.text().equals("up"))
                            .forEach(change -> changed.complete(change.key())));
                    Subscription follower = store.followLeader("leader", now -> now.ifPresent(entry -> leader.complete(entry.text())));
                    Subscription leadership = store.lead("leader", "a", hold -> leader.join())) {
                registration.set("up");
                System.out.println(changed.get(40, TimeUnit.SECONDS));
                System.out.println(leader.get(40, TimeUnit.SECONDS));
            }
        }
        ClusterConfig cluster = MemberConfig.DEFAULTS.cluster().withAutopilot(new AutopilotConfig(true, Duration.ofHours(1), 2));
        System.out.println(cluster.autopilot().withRemoveAfter(Duration.ofMinutes(5)).removeAfter());
    }
}
