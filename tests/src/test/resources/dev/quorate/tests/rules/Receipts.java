import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.log.postgres.PostgresDatabase;
import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.server.embed.EmbeddedMember;
import java.time.Duration;

/** Repeats writes with each kind of receipt, and configures a log in PostgreSQL without connecting to it. */
public class Receipts {
    public static void main(String[] arguments) {
        Duration limit = Duration.ofSeconds(40);
        Duration ttl = Duration.ofDays(1);
        String url = "file:" + arguments[0] + "/data?storage=h2";
        try (Quorate store = Quorate.builder(url).timeLimit(limit).startLimit(limit).open()) {
            Txn add = store.txn().when(Txn.revisionIs("job", 0)).then(Txn.put("job", "tea"));
            for (String receipt : new String[] {"receipts/then", "receipts/otherwise", "receipts/then"}) {
                Txn.Outcome outcome = add.commitOnce(receipt, ttl);
                System.out.println(outcome.succeeded() + " " + outcome.revision());
            }
            for (int i = 0; i < 2; i++) {
                System.out.println(store.namespace("shop/")
                        .update("number", "receipts/update", ttl, now -> now.isEmpty() ? "first" : "again")
                        .text());
            }
        }
        LogDatabase database = PostgresDatabase.of("jdbc:postgresql://db.invalid/app", "app", "secret")
                .withSchema("shop")
                .withNotifications(false);
        EmbeddedMember.inMemory().database(database);
    }
}
