import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.migrate.TtlMode;
import dev.quorate.migrate.live.LiveCopy;
import dev.quorate.migrate.live.LiveTarget;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/** Plans the live copy of a v2 store with authentication into an empty target without it. */
public class OpenCopy implements LiveTarget {
    public static void main(String[] arguments) throws Exception {
        HttpServer source = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        source.createContext("/v2/auth/enable", call -> answer(call, "{\"enabled\":true}"));
        source.createContext("/v2/keys", call -> answer(call, """
                {"action":"get","node":{"dir":true,"nodes":[{"key":"/a","value":"1","modifiedIndex":7,"createdIndex":7}]}}"""));
        source.start();
        try {
            List<URI> endpoints = List.of(URI.create("http://127.0.0.1:" + source.getAddress().getPort()));
            LiveCopy copy = new LiveCopy(endpoints, SSLContext.getDefault(), new OpenCopy(), Bytes.EMPTY, TtlMode.KEEP);
            Set<String> phases = new TreeSet<>();
            copy.onListing((phase, keys) -> phases.add(phase));
            try {
                copy.dryRun();
            } catch (IllegalArgumentException e) {
                System.out.println("rejected");
            }
            copy.withoutAuth();
            System.out.println(copy.dryRun().keys() + " " + phases);
        } finally {
            source.stop(0);
        }
    }

    private static void answer(HttpExchange call, String json) throws IOException {
        byte[] body = json.getBytes(StandardCharsets.UTF_8);
        call.getResponseHeaders().add("X-Etcd-Index", "7");
        call.getResponseHeaders().add("X-Etcd-Cluster-Id", "c1");
        call.sendResponseHeaders(200, body.length);
        call.getResponseBody().write(body);
        call.close();
    }

    @Override
    public boolean authEnabled() {
        return false;
    }

    @Override
    public long position() {
        return -1;
    }

    @Override
    public void forEachKey(Consumer<Bytes> keys) {}

    @Override
    public void put(List<Put> puts, long position) {}

    @Override
    public void delete(List<KeyRange> ranges, long position) {}
}
