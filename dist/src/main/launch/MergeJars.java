/* SPDX-License-Identifier: Apache-2.0 */
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Merges jars into one: {@code java MergeJars.java TARGET JAR...}. Fails if two jars contain the same class or
 * resource. The manifest and the license files of each jar move to {@code META-INF/libraries/<name of the jar>/}.
 */
final class MergeJars {
    /** Files that are only valid for the original jar: signatures, indexes and module descriptors. */
    private static final Pattern OMITTED = Pattern.compile(
            "META-INF/([^/]*\\.(SF|DSA|RSA|EC)|INDEX.LIST|versions/\\d+/(OSGI-INF/.*|module-info.class))|module-info.class");

    private static final Pattern CONCATENATED = Pattern.compile("META-INF/(services/.*|io.netty.versions.properties)");
    private static final Pattern DESCRIPTION = Pattern.compile("META-INF/[^/]*");

    private final JarOutputStream out;
    private final Map<String, ByteArrayOutputStream> concatenated = new TreeMap<>();
    private final Set<String> poms = new HashSet<>(); // Netty's native jars contain the same POM

    private MergeJars(JarOutputStream out) {
        this.out = out;
    }

    public static void main(String[] arguments) throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(Attributes.Name.MULTI_RELEASE, "true");
        try (var file = new BufferedOutputStream(Files.newOutputStream(Path.of(arguments[0])));
                var out = new JarOutputStream(file, manifest)) {
            out.setLevel(Deflater.BEST_SPEED);
            MergeJars merge = new MergeJars(out);
            for (int i = 1; i < arguments.length; i++) {
                merge.add(Path.of(arguments[i]));
            }
            for (var entry : merge.concatenated.entrySet()) {
                merge.write(entry.getKey(), entry.getValue().toByteArray());
            }
        }
    }

    private void add(Path path) throws IOException {
        try (ZipFile jar = new ZipFile(path.toFile())) {
            for (ZipEntry entry : Collections.list(jar.entries())) {
                if (!entry.isDirectory() && !OMITTED.matcher(entry.getName()).matches()) {
                    try (var content = jar.getInputStream(entry)) {
                        add(path.getFileName(), entry.getName(), content.readAllBytes());
                    }
                }
            }
        }
    }

    private void add(Path jar, String name, byte[] content) throws IOException {
        if (CONCATENATED.matcher(name).matches()) {
            ByteArrayOutputStream lines = concatenated.computeIfAbsent(name, first -> new ByteArrayOutputStream());
            lines.write(content);
            lines.write('\n');
        } else if (DESCRIPTION.matcher(name).matches()) {
            write(name.replace("META-INF/", "META-INF/libraries/" + jar + "/"), content);
        } else if (!name.startsWith("META-INF/maven/") || poms.add(name)) {
            write(name, content);
        }
    }

    private void write(String name, byte[] content) throws IOException {
        out.putNextEntry(new ZipEntry(name));
        out.write(content);
    }
}
