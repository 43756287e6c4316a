/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/** Locates the programs that the black-box tests run. */
public final class TestPrograms {
    private TestPrograms() {}

    /**
     * Finds a program of real etcd 3.7 in the folder named by {@code QUORATE_TEST_ETCD}. Without the program the test
     * is skipped, or fails if {@code QUORATE_TEST_REQUIRE_ETCD} is set.
     *
     * @param name name of the program
     * @return its path
     */
    public static Path etcdProgramOrSkip(String name) {
        return programOrSkip("QUORATE_TEST_ETCD", name);
    }

    /** Returns {@code etcdctl} for use as a tool: that of real etcd if it is configured, otherwise Quorate's. */
    public static Path etcdctl() {
        boolean real = isEtcdRequired()
                || !System.getenv().getOrDefault("QUORATE_TEST_ETCD", "").isEmpty();
        return real ? etcdProgramOrSkip("etcdctl") : quorate().resolveSibling("etcdctl");
    }

    /**
     * Finds a program of real etcd 3.4, the last version with the v2 API, in the folder named by
     * {@code QUORATE_TEST_ETCD_34}. Without the program the test is skipped, or fails if
     * {@code QUORATE_TEST_REQUIRE_ETCD} is set.
     *
     * @param name name of the program
     * @return its path
     */
    public static Path oldEtcdProgramOrSkip(String name) {
        return programOrSkip("QUORATE_TEST_ETCD_34", name);
    }

    /**
     * Finds the server of an earlier minor version of real etcd, in the folder named by {@code QUORATE_TEST_ETCD_35} or
     * {@code QUORATE_TEST_ETCD_36}. Without the program the test is skipped, or fails if
     * {@code QUORATE_TEST_REQUIRE_ETCD} is set.
     *
     * @param version for example {@code 3.6}
     * @return its path
     */
    public static Path etcdOrSkip(String version) {
        return programOrSkip("QUORATE_TEST_ETCD_" + version.replace(".", ""), "etcd");
    }

    private static Path programOrSkip(String variable, String name) {
        String folder = System.getenv().getOrDefault(variable, "");
        Path program = Path.of(folder, name);
        boolean found = !folder.isEmpty() && Files.isExecutable(program);
        if (!found && isEtcdRequired()) {
            throw new IllegalStateException(
                    "QUORATE_TEST_REQUIRE_ETCD is set, but this program does not exist: " + program);
        }
        Assumptions.assumeTrue(found, variable + " does not name a folder that contains " + name);
        return program;
    }

    /** Skips the test unless a program such as {@code git} is on the {@code PATH}. */
    public static void skipWithout(String program) throws IOException, InterruptedException {
        Assumptions.assumeTrue(
                Program.run(List.of("sh", "-c", "command -v " + program)).exitCode() == 0,
                program + " is not installed");
    }

    /**
     * Returns whether tests must fail instead of being skipped when real etcd is missing.
     *
     * @return whether {@code QUORATE_TEST_REQUIRE_ETCD} is {@code true}
     */
    public static boolean isEtcdRequired() {
        return "true".equals(System.getenv("QUORATE_TEST_REQUIRE_ETCD"));
    }

    /**
     * Returns the etcd-compatible launcher of the built distribution.
     *
     * @return path of {@code compat/etcd}
     */
    public static Path quorate() {
        return Path.of(System.getProperty("quorate.home", "../dist/target/quorate"), "compat", "etcd")
                .toAbsolutePath()
                .normalize();
    }
}
