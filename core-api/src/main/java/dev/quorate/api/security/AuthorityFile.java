/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/** Trusted authorities that follow their file. A damaged file keeps the previous ones. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class AuthorityFile {
    /** What to do about a {@link #problem}. */
    public static final String REMEDY = "replace it with a complete, readable file";

    /** Reads the content of the file. */
    public interface Source {
        byte[] read() throws IOException;
    }

    private final String file;
    private final Source source;
    private final Consumer<String> warnings;
    private final Consumer<String> notes;
    private byte[] content; // of the trusted authorities; guarded by this, like the fields below
    private List<X509Certificate> trusted;
    private boolean whole;
    private String reported = "";
    private String problem = "";

    /**
     * Reads the file. Like etcd at its start, it takes the complete certificates of a damaged one.
     *
     * @param regular false for a pipe, which can be read only once
     */
    public AuthorityFile(String file, boolean regular, Source source, Consumer<String> warnings, Consumer<String> notes)
            throws IOException {
        byte[] first = source.read();
        this.file = file;
        this.source = regular ? source : () -> first;
        this.warnings = warnings;
        this.notes = notes;
        content = first;
        trusted = List.copyOf(PemFiles.certificates(file, first));
    }

    /** Reads the file, and returns the authorities. The lock keeps an older reading from replacing a newer one. */
    public synchronized List<X509Certificate> read() {
        boolean changed = true;
        try {
            byte[] next = source.read();
            changed = !Arrays.equals(next, content);
            if (changed || !whole) {
                trusted = PemFiles.wholeCertificates(file, next);
                content = next;
                whole = true;
            }
            if (changed || !reported.isEmpty()) {
                notes.accept("read the trusted authorities of " + file + " again; it has " + trusted.size());
            }
            reported = "";
            problem = "";
        } catch (IOException e) {
            problem = "cannot use the file of trusted authorities " + file + ": " + FailureText.of(e);
            String warning = problem + "; " + REMEDY + ". Until then, "
                    + (trusted.isEmpty() ? "none is trusted" : "the " + trusted.size() + " read before stay trusted");
            String state = warning + changed; // a file that was damaged at the start may be changed in vain
            if (!state.equals(reported)) {
                warnings.accept(warning);
            }
            reported = state;
        }
        return trusted;
    }

    /** Returns why the last reading was not used; empty if it was. */
    public synchronized String problem() {
        return problem;
    }
}
