import dev.quorate.Quorate;
import dev.quorate.api.error.EtcdException;
import dev.quorate.server.embed.Snapshots;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** Saves a snapshot, tries to overwrite it, and asks a Raft member to discard its history. */
public class LastCopy {
    public static void main(String[] arguments) throws IOException {
        Duration limit = Duration.ofSeconds(40);
        Path file = Path.of(arguments[0], "last.db");
        String url = "file:" + arguments[0] + "/data?storage=h2";
        try (Quorate store = Quorate.builder(url).timeLimit(limit).startLimit(limit).open()) {
            store.put("drink", "green tea");
            Snapshots.save(store, file);
            System.out.println(Files.readString(file, StandardCharsets.ISO_8859_1).contains("green tea"));
            try {
                Snapshots.save(store, file);
            } catch (FileAlreadyExistsException e) {
                System.out.println("exists");
            }
            System.out.println(store.services()
                    .maintenance()
                    .discardHistory()
                    .handle((response, failure) -> ((EtcdException) EtcdException.causeOf(failure)).code())
                    .join());
        }
    }
}
