/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.INIT_NAME;
import static java.lang.constant.ConstantDescs.MTD_void;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdaptersTest {
    private static final String ORIGINAL = "dev.quorate.transport.grpc.socket.EpollReadyNotice";
    private static final String COPY = "dev.quorate.shaded.transport.grpc.socket.EpollReadyNotice";

    @TempDir
    Path folder;

    @Test
    void aShadedCopyReplacesAnOriginalThatDoesNotLink() throws IOException {
        assertThat(installed(ORIGINAL, COPY)).containsExactly(COPY);
        assertThat(installed(COPY, ORIGINAL)).containsExactly(COPY);
    }

    @Test
    void failsWithAnOriginalThatDoesNotLinkAndHasNoCopy() {
        assertThatThrownBy(() -> installed(ORIGINAL))
                .isInstanceOf(NoClassDefFoundError.class)
                .hasMessageContaining("host/Missing");
    }

    /** Installs adapters in this order, and returns the classes of those that are found. */
    private List<String> installed(String... names) throws IOException {
        write(
                "META-INF/services/" + ReadinessNotifier.class.getName(),
                String.join("\n", names).getBytes(UTF_8));
        for (String name : names) {
            write(
                    name.replace('.', '/') + ".class",
                    adapter(name, name.equals(ORIGINAL) ? "host.Missing" : "java.lang.String"));
        }
        Thread thread = Thread.currentThread();
        ClassLoader former = thread.getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {folder.toUri().toURL()}, former)) {
            thread.setContextClassLoader(loader);
            return Adapters.INSTALLED
                    .all(ReadinessNotifier.class)
                    .map(adapter -> adapter.getClass().getName())
                    .toList();
        } finally {
            thread.setContextClassLoader(former);
        }
    }

    private void write(String name, byte[] content) throws IOException {
        Path file = folder.resolve(name);
        Files.createDirectories(file.getParent());
        Files.write(file, content);
    }

    /** Returns a class with a second constructor, whose parameter has the given type. */
    private static byte[] adapter(String name, String parameter) {
        return ClassFile.of().build(ClassDesc.of(name), type -> {
            type.withInterfaceSymbols(ClassDesc.of(ReadinessNotifier.class.getName()));
            for (MethodTypeDesc signature : List.of(MTD_void, MethodTypeDesc.of(CD_void, ClassDesc.of(parameter)))) {
                type.withMethodBody(
                        INIT_NAME,
                        signature,
                        ClassFile.ACC_PUBLIC,
                        code -> code.aload(0)
                                .invokespecial(CD_Object, INIT_NAME, MTD_void)
                                .return_());
            }
        });
    }
}
