import dev.quorate.Hold;
import dev.quorate.NamedLocks;
import dev.quorate.Quorate;
import dev.quorate.api.problem.Problem;
import dev.quorate.server.config.BackupConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.locks.Lock;

/** Uses conditional writes with a TTL, locks with a maximum hold time, a prefix quota, and the settings of a bucket. */
public class Expiring {
    public static void main(String[] arguments) throws Exception {
        Duration limit = Duration.ofSeconds(40);
        Duration hour = Duration.ofHours(1);
        Path rules = Files.writeString(Path.of(arguments[0], "quotas"), "reject prefix full/ keys=0\nend\n");
        try (Quorate store = Quorate.builder("mem:?prefix-quota-file=" + rules).timeLimit(limit).startLimit(limit).open()) {
            System.out.println(store.compareAndSet("job", null, "first", hour));
            System.out.println(store.compareAndSet("job", null, "second", hour));

            NamedLocks locks = new NamedLocks(store, "locks/", hour);
            Lock lock = locks.get("job");
            lock.lock();
            System.out.println(locks.holder("job").isPresent());
            lock.unlock();
            try (Hold hold = store.lock("other").expireAfter(hour)) {
                System.out.println(hold.isHeld() && store.holder("other").isPresent());
            }
            try {
                store.put("full/key", "value");
            } catch (RuntimeException e) {
                System.out.println(e.getMessage().contains("prefix quota exceeded"));
            }
        }
        BackupConfig backup = new BackupConfig(Optional.empty(), hour, 3, Optional.of("s3://backups"), Optional.empty(), Duration.ZERO);
        System.out.println(backup.withLogInterval(Duration.ofSeconds(5)).logInterval());
        System.out.println(new Problem("code", "subject", "cause", "remedy", Instant.EPOCH, null, "details").details());
    }
}
