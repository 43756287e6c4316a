/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Locale;
import org.apiguardian.api.API;

/** Limits of the memory of this JVM. */
@API(status = API.Status.INTERNAL)
public final class JvmMemory {
    private static final String DIRECT_OPTION = "-XX:MaxDirectMemorySize=";

    private JvmMemory() {}

    /** Returns the maximum size of the heap. */
    public static long heapBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    /**
     * Returns the limit of direct buffers. A runtime without {@code java.management} is assumed to have the default.
     */
    static long directBytes() {
        return ModuleLayer.boot().findModule("java.management").isPresent()
                ? directBytes(ManagementFactory.getRuntimeMXBean().getInputArguments(), heapBytes())
                : heapBytes();
    }

    /** Returns the limit that the last of the options sets. The JVM has checked their syntax. */
    static long directBytes(List<String> options, long defaultBytes) {
        long bytes = defaultBytes;
        for (String option : options) {
            if (option.startsWith(DIRECT_OPTION)) {
                String size = option.substring(DIRECT_OPTION.length()).toLowerCase(Locale.ROOT);
                int unit = "kmgt".indexOf(size.charAt(size.length() - 1)) + 1;
                String number = unit == 0 ? size : size.substring(0, size.length() - 1);
                bytes = (number.startsWith("0x") ? Long.decode(number) : Long.parseLong(number)) << (10 * unit);
            }
        }
        return bytes;
    }
}
