import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.View;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Uses the library: keys, a transaction, a lock, a watch, a view, a registration and leadership. */
public class Recipes {
    public static void main(String[] arguments) throws Exception {
        try (Quorate store = Quorate.builder("file:" + arguments[0] + "/data").timeLimit(Duration.ofSeconds(40)).open()) {
            Quorate app = store.namespace("app/");
            long first = app.put("color", "red");
            System.out.println(app.compareAndSet("color", "red", "blue"));
            System.out.println(app.update("color", old -> old.orElseThrow().text() + "!").text());
            try (Hold hold = app.lock("lock")) {
                System.out.println(app.txn().when(hold.guard(), Txn.absent("size")).then(Txn.put("size", "1")).commit().succeeded());
            }
            System.out.println(store.list("app/").map(Entry::key).filter(key -> !key.contains("lock")).toList());

            CompletableFuture<String> watched = new CompletableFuture<>();
            CompletableFuture<String> viewed = new CompletableFuture<>();
            CompletableFuture<Boolean> led = new CompletableFuture<>();
            try (Subscription watch = app.watch("color", first - 1, changes -> watched.complete(changes.get(0).key()));
                    Subscription registration = app.register("nodes/a", "up");
                    View view = app.view("nodes/", changes -> changes.forEach(change -> viewed.complete(change.text())));
                    Subscription leadership = app.lead("leader", "a", hold -> led.complete(hold.isHeld()))) {
                System.out.println(watched.get(40, TimeUnit.SECONDS));
                System.out.println(viewed.get(40, TimeUnit.SECONDS));
                System.out.println(led.get(40, TimeUnit.SECONDS));
            }
        }
    }
}
