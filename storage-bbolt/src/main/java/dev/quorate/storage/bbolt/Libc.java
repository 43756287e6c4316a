/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;

/**
 * The C library of a POSIX system, called through the foreign function API.
 *
 * <p>The JVM generates classes for each signature, which delays the startup. So {@code open}, {@code flock} and
 * {@code close} share the signature of {@code open}: the calling conventions pass a descriptor in the same register as
 * a pointer, and {@code close} ignores its second argument.
 *
 * <p>The constructor throws {@link IllegalCallerException} if the JVM denies native access, and
 * {@link UnsupportedOperationException} if the JVM cannot call these functions on this platform.
 */
@SuppressWarnings("restricted") // Host handles a JVM that denies native access
final class Libc implements Flock.Calls {
    private static final String SYSTEM = System.getProperty("os.name");
    private static final boolean LINUX = SYSTEM.equals("Linux");
    private static final int O_CLOEXEC = LINUX ? 0x8_0000 : SYSTEM.startsWith("Mac") ? 0x100_0000 : 0;
    private static final int EWOULDBLOCK = LINUX || SYSTEM.equals("AIX") ? 11 : 35;

    /** The encoding in which the JDK passes file names to the system. */
    private static final Charset FILE_NAMES = Charset.forName(System.getProperty("sun.jnu.encoding"));

    private final Linker linker = Linker.nativeLinker();
    private final MethodHandle invoker = linker.downcallHandle(
            FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
            Linker.Option.firstVariadicArg(2),
            Linker.Option.captureCallState("errno"));
    private final MemorySegment open = find("open");
    private final MemorySegment flock = find("flock");
    private final MemorySegment close = find("close");

    @Override
    public int open(String path, int flags) {
        byte[] bytes = (path + '\0').getBytes(FILE_NAMES);
        try (Arena arena = Arena.ofConfined()) {
            return call(open, arena.allocateFrom(JAVA_BYTE, bytes), flags | O_CLOEXEC);
        }
    }

    @Override
    public int flock(int descriptor, int operation) {
        return call(flock, MemorySegment.ofAddress(descriptor), operation);
    }

    @Override
    public void close(int descriptor) {
        call(close, MemorySegment.ofAddress(descriptor), 0); // nothing was written, so no error concerns the data
    }

    @Override
    public boolean wouldBlock(int error) {
        return error == EWOULDBLOCK;
    }

    @Override
    public String describe(int error) {
        MethodHandle strerror = linker.downcallHandle(find("strerror"), FunctionDescriptor.of(ADDRESS, JAVA_INT));
        try {
            MemorySegment text = (MemorySegment) strerror.invokeExact(error);
            return text.reinterpret(Integer.MAX_VALUE).getString(0);
        } catch (Throwable e) {
            throw unchecked(e);
        }
    }

    /** Returns the result of a function, or the negative error number. */
    private int call(MemorySegment function, MemorySegment first, int second) {
        MemoryLayout layout = Linker.Option.captureStateLayout();
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment state = arena.allocate(layout);
            int result = (int) invoker.invokeExact(function, state, first, second);
            if (result >= 0) {
                return result;
            }
            int error = state.get(JAVA_INT, layout.byteOffset(MemoryLayout.PathElement.groupElement("errno")));
            return -Math.max(1, error);
        } catch (Throwable e) {
            throw unchecked(e);
        }
    }

    private MemorySegment find(String function) {
        return linker.defaultLookup()
                .find(function)
                .orElseThrow(() -> new UnsupportedOperationException("the C library has no " + function));
    }

    /** A method handle declares every exception, but a native call throws no checked one. */
    private static RuntimeException unchecked(Throwable failure) {
        if (failure instanceof Error error) {
            throw error;
        }
        return failure instanceof RuntimeException exception ? exception : new IllegalStateException(failure);
    }
}
