/* SPDX-License-Identifier: Apache-2.0 */
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.transform.TransformerFactory;
import javax.xml.transform.dom.DOMSource;
import javax.xml.transform.stream.StreamResult;
import org.w3c.dom.Document;
import org.w3c.dom.Element;
import org.w3c.dom.Node;

/**
 * Writes the SBOM and the folder {@code licenses} of a package: {@code java Inventory.java SBOM HOME [RUNTIME]}. The
 * texts of the licenses move from Maven's SBOM to files. Fails if a library names no license.
 */
final class Inventory {
    /** The license files of third parties, where MergeJars has put them or where the console has them. */
    private static final Pattern LICENSE_FILE = Pattern.compile(
            "(?i)(?:META-INF/libraries|.*/console/licenses)/(?!quorate-)([^/]+?)(?:\\.jar)?/([^/]*(license|notice)[^/]*)");

    private Inventory() {}

    public static void main(String[] arguments) throws Exception {
        Document sbom = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(Path.of(arguments[0]).toFile());
        Path home = Path.of(arguments[1]);
        Path licenses = Files.createDirectories(home.resolve("licenses"));
        Element components = children(sbom.getDocumentElement(), "components").get(0);
        if (arguments.length > 2) {
            addRuntime(components);
        }
        Set<String> lines = new TreeSet<>();
        for (Element component : children(components, "component")) {
            lines.add(describe(component, licenses));
        }
        Files.write(licenses.resolve("THIRD-PARTY.txt"), lines);
        for (String jar : List.of("common.jar", "server.jar", "s3.jar")) {
            Path merged = home.resolve("lib").resolve(jar);
            if (Files.exists(merged)) { // the package for Windows has the original jars, with their license files
                copyLicenseFiles(merged, licenses);
            }
        }
        TransformerFactory.newInstance()
                .newTransformer()
                .transform(
                        new DOMSource(sbom),
                        new StreamResult(home.resolve("sbom.cdx.xml").toFile()));
    }

    /** Adds the Java that runs this program, from which jlink has made the runtime. */
    private static void addRuntime(Element components) {
        Element runtime = add(components, "component");
        runtime.setAttribute("type", "platform");
        add(runtime, "publisher").setTextContent(System.getProperty("java.vendor"));
        add(runtime, "group").setTextContent("org.openjdk");
        add(runtime, "name").setTextContent("openjdk");
        add(runtime, "version").setTextContent(Runtime.version().toString());
        add(add(add(runtime, "licenses"), "license"), "id").setTextContent("GPL-2.0-with-classpath-exception");
    }

    /** Returns the line of a component, and moves the texts of its licenses to the folder. */
    private static String describe(Element component, Path folder) throws IOException {
        String name = text(component, "group") + ":" + text(component, "name") + ":" + text(component, "version");
        List<String> names = new ArrayList<>();
        for (Element licenses : children(component, "licenses")) {
            children(licenses, "expression").forEach(expression -> names.add(expression.getTextContent()));
            for (Element license : children(licenses, "license")) {
                if (name.startsWith("org.jline:")) {
                    correct(license, "BSD-4-Clause", "BSD-3-Clause"); // the plugin misreads "The BSD License"
                }
                String id = text(license, "id");
                names.add(id.isEmpty() ? (text(license, "name") + " " + text(license, "url")).strip() : id);
                for (Element text : children(license, "text")) {
                    Files.write(
                            folder.resolve(id + ".txt"), Base64.getMimeDecoder().decode(text.getTextContent()));
                    license.removeChild(text);
                }
            }
        }
        if (names.isEmpty()) {
            throw new IOException(name + " names no license");
        }
        return name + "  " + String.join(", ", names);
    }

    private static void correct(Element license, String wrong, String right) {
        if (text(license, "id").equals(wrong)) {
            license.setTextContent("");
            add(license, "id").setTextContent(right);
        }
    }

    private static void copyLicenseFiles(Path jar, Path folder) throws IOException {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                Matcher file = LICENSE_FILE.matcher(entry.getName());
                if (file.matches()) {
                    Path library = Files.createDirectories(folder.resolve(file.group(1)));
                    Files.copy(zip.getInputStream(entry), library.resolve(file.group(2)));
                }
            }
        }
    }

    private static Element add(Element parent, String name) {
        return (Element) parent.appendChild(parent.getOwnerDocument().createElement(name));
    }

    private static String text(Element parent, String name) {
        return children(parent, name).stream()
                .map(Node::getTextContent)
                .findFirst()
                .orElse("");
    }

    private static List<Element> children(Element parent, String name) {
        List<Element> found = new ArrayList<>();
        for (Node node = parent.getFirstChild(); node != null; node = node.getNextSibling()) {
            if (node instanceof Element element && element.getTagName().equals(name)) {
                found.add(element);
            }
        }
        return found;
    }
}
