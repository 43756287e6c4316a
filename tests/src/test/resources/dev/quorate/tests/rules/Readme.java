import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.server.embed.EmbeddedMember;

/** The example of the README. */
public class Readme {
    public static void main(String[] arguments) {
        try (EmbeddedMember member = EmbeddedMember.inMemory().start()) {
            Bytes key = Bytes.utf8("greeting");
            member.kv().put(PutRequest.of(key, Bytes.utf8("hello"))).join();
            KeyValue stored = member.kv().range(RangeRequest.of(key)).join().kvs().get(0);
            System.out.println(stored.value().toUtf8());
        }
    }
}
