import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.face.Face;
import dev.quorate.api.face.ListenerSettings;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.server.boot.InitialCluster;
import dev.quorate.server.boot.MemberConfig;
import dev.quorate.server.boot.RunningMember;
import dev.quorate.server.boot.TlsConfig;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.snapshot.BboltFormat;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Uses the builder of the configuration, a port, a transport of its own, and snapshots. Argument: a directory. */
public class Configured {
    public static void main(String[] arguments) throws Exception {
        try (EmbeddedMember member = EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start()) {
            System.out.println(member.clientUrls().get(0).replaceAll(":[1-9][0-9]*$", ":PORT"));
        }
        MemberConfig config = MemberConfig.builder()
                .name("one")
                .storage("h2")
                .dataDir(Path.of(arguments[0], "data"))
                .initialCluster(Optional.of(InitialCluster.parse("one=http://localhost:2380")))
                .listenClientUrls(List.of("https://127.0.0.1:0"))
                .clientTls(new TlsConfig(new TlsFiles("", "", "", "", "", false, false), true, 1))
                .requestBytesMax(1000)
                .build();
        Path saved = Path.of(arguments[0], "saved.db");
        try (RunningMember member = RunningMember.start(config)) {
            System.out.println(member.clientUrls().get(0).replaceAll(":[1-9][0-9]*$", ":PORT"));
            Bytes key = Bytes.utf8("greeting");
            member.services().kv().put(PutRequest.of(key, Bytes.utf8("hello"))).join();
            System.out.println(member.services().kv().put(PutRequest.of(key, Bytes.utf8("x".repeat(2000))))
                    .handle((response, failure) -> failure == null ? "stored" : "too large").join());
            try (SnapshotStream stream = member.services().maintenance().snapshot().join();
                    OutputStream out = Files.newOutputStream(saved)) {
                for (SnapshotResponse part = stream.next(); part != null; part = stream.next()) {
                    out.write(part.blob().toArray());
                }
            }
        }
        try (SnapshotFile file = new BboltFormat().open(saved)) {
            System.out.println("hash matches: " + file.hashMatches());
        }
    }

    /** Listed in META-INF/services. */
    public static class Transport implements Face {
        @Override
        public String name() {
            return "own";
        }

        @Override
        public Running start(Services services, ListenerSettings settings, Metrics metrics) {
            System.out.println("own transport, requests up to " + settings.requestBytesMax());
            return new Running() {
                @Override
                public List<String> clientUrls() {
                    return List.of();
                }

                @Override
                public void drain() {}

                @Override
                public void close() {
                    System.out.println("own transport closed");
                }
            };
        }
    }
}
