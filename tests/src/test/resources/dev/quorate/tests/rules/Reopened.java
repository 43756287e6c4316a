import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.api.storage.ChecksumException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;

/** Takes a lock repeatedly, reopens a store with a long lease, and tells corrupt data from other failures. */
public class Reopened {
    public static void main(String[] arguments) throws Exception {
        try (Quorate store = open(arguments[0])) {
            store.put("session", "kept", Duration.ofHours(1));
            for (int i = 0; i < 2; i++) {
                try (Hold hold = store.lock("job")) {
                    System.out.println(hold.isHeld());
                }
            }
        }
        try (Quorate store = open(arguments[0])) {
            System.out.println(store.get("session").isPresent());
            System.out.println(store.holder("job").isPresent());
        }
        System.out.println(ChecksumException.isIn(new UncheckedIOException(new ChecksumException("page 7", null))));
        System.out.println(ChecksumException.isIn(new IOException("no space")));
    }

    private static Quorate open(String folder) {
        Duration limit = Duration.ofSeconds(40);
        return Quorate.builder("file:" + folder + "/data").timeLimit(limit).startLimit(limit).open();
    }
}
