import dev.quorate.api.problem.Problem;
import dev.quorate.server.config.AutopilotConfig;
import dev.quorate.server.embed.EmbeddedMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Reads the problem of a member whose backup directory is a file, and sets the initial snapshot of the autopilot. */
public class Problems {
    public static void main(String[] arguments) throws Exception {
        Path file = Files.createFile(Path.of(arguments[0], "backups"));
        try (EmbeddedMember member = EmbeddedMember.on(Path.of(arguments[0], "data"))
                .settings(Map.of("backup-dir", file.toString()))
                .start(Duration.ofSeconds(40))) {
            Optional<Problem> found = Optional.empty();
            for (int attempt = 0; attempt < 400 && found.isEmpty(); attempt++) {
                Thread.sleep(100);
                found = member.services().health().problems().stream()
                        .filter(problem -> problem.code().equals("backup.directory"))
                        .findFirst();
            }
            Problem problem = found.orElseThrow();
            System.out.println(problem.code());
            System.out.println(problem.isCurrent() && problem.ended() == null && problem.since() != null);
            System.out.println(!problem.cause().isEmpty() && !problem.remedy().isEmpty());
        }
        AutopilotConfig autopilot = new AutopilotConfig(true, Duration.ofHours(1), 2, Optional.empty());
        System.out.println(autopilot.withInitialSnapshot(Optional.of(Path.of("backup.db"))).initialSnapshot().orElseThrow());
    }
}
