/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Runs the pods of the example for Kubernetes as processes. The test takes the place of the kubelet and of DNS: each
 * pod gets a loopback address and a folder as its volume, and each port of the container a free one.
 */
@EnabledOnOs(OS.LINUX)
@Tag("extended")
class StatefulSetIT {
    private static final Path MANIFEST = Path.of("../examples/kubernetes/quorate.yaml");
    private static final String NAMESPACE = "shop";
    private static final int TIMEOUT_MILLIS = 15_000;

    @TempDir
    Path work;

    private final Map<Object, Object> objects = new HashMap<>(); // by kind
    private final Map<String, Integer> ports = new HashMap<>(); // by the name and by the number in the manifest
    private final List<ServerProcess> pods = new ArrayList<>();
    private Object container;

    @BeforeEach
    void readManifest() throws IOException {
        for (Object object : new Load(LoadSettings.builder().build()).loadAllFromString(Files.readString(MANIFEST))) {
            objects.put(at(object, "kind"), object);
        }
        container = list(objects, "StatefulSet.spec.template.spec.containers").get(0);
        for (Object port : list(container, "ports")) {
            int free = Ports.next();
            ports.put(text(port, "name"), free);
            ports.put(text(port, "containerPort"), free);
        }
    }

    @AfterEach
    void killPods() {
        pods.forEach(ServerProcess::kill);
    }

    @Test
    void letsThePodsWaitForEachOther() {
        assertThat(at(objects, "StatefulSet.spec.podManagementPolicy")).isEqualTo("Parallel");
        assertThat(at(objects, "Service.spec.publishNotReadyAddresses")).isEqualTo(true);
        assertThat(at(objects, "StatefulSet.spec.serviceName")).isEqualTo(at(objects, "Service.metadata.name"));
        assertThat(at(container, "startupProbe.failureThreshold")).isEqualTo(Integer.MAX_VALUE);
    }

    @Test
    void formsAClusterThatPassesItsProbes() throws IOException {
        int replicas = (Integer) at(objects, "StatefulSet.spec.replicas");
        for (int pod = 0; pod <= replicas; pod++) { // the last one becomes a learner
            start(pod);
        }
        for (int pod = 0; pod <= replicas; pod++) {
            for (String probe : List.of("startupProbe", "readinessProbe", "livenessProbe")) {
                awaitProbe(pod, probe);
            }
            assertThat(work.resolve(pod + "/volume")).isNotEmptyDirectory();
        }
        try (Quorate store = Quorate.builder("http://" + address(0) + ":" + port("client"))
                .timeLimit(Duration.ofMinutes(1))
                .open()) {
            store.put("greeting", "hello");
            assertThat(store.get("greeting").orElseThrow().text()).isEqualTo("hello");
            assertThat(store.services().cluster().memberList(false).join().members())
                    .extracting(member -> member.name() + (member.learner() ? " learns" : " votes"))
                    .containsExactlyInAnyOrder(
                            "quorate-0 votes", "quorate-1 votes", "quorate-2 votes", "quorate-3 learns");
        }

        pods.get(1).kill();
        pods.get(2).kill();
        awaitProbe(0, "livenessProbe"); // a restart does not bring a majority back
    }

    private void start(int pod) throws IOException {
        Path home = work.resolve(String.valueOf(pod));
        Path volume = Files.createDirectories(home.resolve("volume"));
        Map<String, String> fields = Map.of(
                "metadata.name",
                text(objects, "StatefulSet.metadata.name") + "-" + pod,
                "metadata.namespace",
                NAMESPACE);
        Map<String, String> variables = new HashMap<>();
        for (Object variable : list(container, "env")) {
            String value = ((Map<?, ?>) variable).containsKey("value")
                    ? expand(text(variable, "value"), variables)
                    : Objects.requireNonNull(fields.get(text(variable, "valueFrom.fieldRef.fieldPath")));
            variables.put(text(variable, "name"), value);
        }
        assertThat(at(container, "command")).isEqualTo(List.of("quorated"));
        List<String> command = new ArrayList<>(List.of(TestPrograms.quorate().toString()));
        String mount = text(list(container, "volumeMounts").get(0), "mountPath");
        for (Object argument : list(container, "args")) {
            command.add(onLoopback(expand(argument.toString(), variables), pod).replace(mount, volume.toString()));
        }
        ProcessBuilder process = new ProcessBuilder(command).directory(home.toFile());
        process.environment().putAll(variables);
        pods.add(ServerProcess.spawn(process, home, port("client")));
    }

    private static String expand(String text, Map<String, String> variables) {
        return Pattern.compile("\\$\\((\\w+)\\)")
                .matcher(text)
                .replaceAll(found -> Objects.requireNonNull(variables.get(found.group(1)), found.group()));
    }

    /** Replaces the hosts and ports of URLs. A host must be the full name of a pod, or the wildcard. */
    private String onLoopback(String argument, int pod) {
        String names = text(objects, "StatefulSet.metadata.name") + "-(\\d)\\." + text(objects, "Service.metadata.name")
                + "\\." + NAMESPACE + "\\.svc\\.cluster\\.local";
        return Pattern.compile("://([^:]+):(\\d+)").matcher(argument).replaceAll(url -> {
            String host = url.group(1);
            int owner = host.equals("0.0.0.0") ? pod : Integer.parseInt(host.replaceFirst(names, "$1"));
            return "://" + address(owner) + ":" + port(url.group(2));
        });
    }

    private void awaitProbe(int pod, String probe) throws IOException {
        URI uri = URI.create("http://" + address(pod) + ":" + port(text(container, probe + ".httpGet.port"))
                + text(container, probe + ".httpGet.path"));
        ServerProcess process = pods.get(pod);
        Conditions.retry(
                "the " + probe + " of pod " + pod, () -> !process.handle().isAlive() || passes(uri), done -> done);
        assertThat(process.handle().isAlive())
                .as(String.join("\n", process.log()))
                .isTrue();
    }

    private static boolean passes(URI probe) {
        try {
            HttpURLConnection connection = (HttpURLConnection) probe.toURL().openConnection();
            connection.setConnectTimeout(TIMEOUT_MILLIS);
            connection.setReadTimeout(TIMEOUT_MILLIS);
            return connection.getResponseCode() == 200;
        } catch (IOException e) {
            return false; // the port is not open yet
        }
    }

    private static String address(int pod) {
        return "127.0.0." + (20 + pod);
    }

    private int port(String nameOrNumber) {
        return Objects.requireNonNull(ports.get(nameOrNumber), nameOrNumber);
    }

    private static Object at(Object root, String path) {
        Object node = root;
        for (String key : path.split("\\.", -1)) {
            node = Objects.requireNonNull(((Map<?, ?>) node).get(key), path);
        }
        return node;
    }

    private static String text(Object root, String path) {
        return at(root, path).toString();
    }

    private static List<?> list(Object root, String path) {
        return (List<?>) at(root, path);
    }
}
