/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.SharedLogException;
import java.io.File;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import org.postgresql.Driver;

/** Gives the TLS parameters of a URL their defaults and their meaning, in which libpq and the driver differ. */
record TlsParameters(Properties parameters, boolean jdbc, boolean remote, Map<String, String> environment) {
    /** The parameter that names the default file of CAs, if that file is in use. */
    private static final String DEFAULT_AUTHORITIES = "quorate.defaultrootcert";

    /** Changes the parameters, and adds to the warnings. */
    void complete(List<String> warnings) {
        // The driver never reads libpq's variables, so they have libpq's meaning in a jdbc: URL too.
        boolean libpq = !jdbc
                || (!parameters.containsKey("sslmode") && "require".equalsIgnoreCase(environment.get("PGSSLMODE")))
                || (!parameters.containsKey("sslrootcert")
                        && !environment.getOrDefault("PGSSLROOTCERT", "").isEmpty());
        applyDefaults();
        String named = parameters.getProperty("sslrootcert");
        Optional<String> authorities = Optional.ofNullable(named).or(() -> inHome("root.crt"));
        boolean system = "system".equals(named);
        boolean custom = parameters.containsKey("sslfactory");
        boolean ssl = Boolean.parseBoolean(parameters.getProperty("ssl"));
        // With ssl=true, libpq only requires TLS. The driver verifies the server, and still does wherever it can.
        boolean verifiable = jdbc || custom || authorities.isPresent();
        String implied = system || (ssl && verifiable) ? "verify-full" : ssl ? "require" : "prefer";
        String mode = parameters.getProperty("sslmode", implied).toLowerCase(Locale.ROOT);
        if (parameters.remove("requiressl") != null && !mode.startsWith("verify")) {
            mode = "require";
        }
        if (mode.equals("require") && (system || (libpq && authorities.isPresent()))) {
            mode = "verify-ca";
        }
        if (!mode.equals("prefer")) {
            parameters.setProperty("sslmode", mode);
        }
        boolean verifies = mode.startsWith("verify");
        if (system && mode.matches("allow|prefer")) {
            throw new IllegalArgumentException("in the database URL, sslrootcert=system needs sslmode=verify-full");
        } else if (named != null && !verifies && !custom) {
            warnings.add("sslrootcert has no effect with sslmode=" + mode
                    + "; to verify the database's certificate, set sslmode=verify-full");
        } else if (verifies && !jdbc) {
            inHome("root.crl").ifPresent(file -> warnings.add("the revocation list " + file + " is ignored"));
        }
        if (verifies && named == null && !custom) {
            authorities.ifPresent(file -> parameters.setProperty(DEFAULT_AUTHORITIES, file));
        }
        Optional<String> key = Optional.ofNullable(parameters.getProperty("sslkey"))
                .or(() -> inHome("postgresql.pk8"))
                .or(() -> jdbc ? Optional.empty() : inHome("postgresql.key"));
        if (key.isEmpty() && !custom && parameters.containsKey("sslcert")) {
            warnings.add("sslcert in the database URL has no effect without sslkey");
        }
        boolean needed = key.isPresent() || (system ? launcherNamesAuthorities() : verifies);
        boolean possible = !custom && !parameters.containsKey("sslpasswordcallback") && driverSeesFactory();
        if (needed && possible && (authorities.isPresent() || !verifies)) {
            parameters.setProperty("sslfactory", TlsSockets.class.getName());
            authorities.ifPresent(file -> parameters.setProperty("sslrootcert", file));
            key.ifPresent(file -> parameters.setProperty("sslkey", file));
            inHome("postgresql.crt").ifPresent(file -> parameters.putIfAbsent("sslcert", file));
        } else if (system) {
            parameters.remove("sslrootcert");
            parameters.putIfAbsent("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
        }
        if (parameters.containsKey(TlsSockets.MINIMUM)) {
            if (!driverSeesFactory()) {
                throw new IllegalArgumentException("in the database URL, " + TlsSockets.MINIMUM
                        + " needs the driver among the application's own libraries; set it in PostgreSQL instead");
            }
            parameters.setProperty(
                    TlsSockets.INNER, parameters.getProperty("sslfactory", "org.postgresql.ssl.LibPQFactory"));
            parameters.setProperty("sslfactory", TlsSockets.class.getName());
        }
    }

    /** Takes what the URL omits from libpq's variables. Without a chosen mode, verifies unless the host is local. */
    private void applyDefaults() {
        String mode = environment.getOrDefault("PGSSLMODE", "").toLowerCase(Locale.ROOT);
        String authorities = environment.getOrDefault("PGSSLROOTCERT", "");
        String ssl = parameters.getProperty("ssl", "");
        boolean required = parameters.containsKey("requiressl");
        boolean demanded = required || Boolean.parseBoolean(ssl) || "system".equals(parameters.get("sslrootcert"));
        if (!authorities.isEmpty()) {
            parameters.putIfAbsent("sslrootcert", authorities);
        }
        if (parameters.containsKey("sslmode")) {
            return;
        } else if (!mode.matches("|disable|allow|prefer|require|verify-ca|verify-full")) {
            throw new IllegalArgumentException("the environment variable PGSSLMODE must be one of disable, allow,"
                    + " prefer, require, verify-ca, verify-full");
        } else if (demanded) { // the variable must not weaken the URL
            mode = mode.startsWith("verify") ? "verify-full" : "";
        }
        if (!mode.isEmpty()) {
            parameters.setProperty("sslmode", mode);
        } else if (!required && !ssl.equalsIgnoreCase("false") && (remote || parameters.containsKey("sslrootcert"))) {
            parameters.setProperty("sslmode", "verify-full");
            if (inHome("root.crt").isEmpty() && !parameters.containsKey("sslfactory")) {
                parameters.putIfAbsent("sslrootcert", "system");
            }
        }
    }

    /** Names the default file of CAs if it has rejected a certificate, since the URL does not show that file. */
    static Exception explain(Exception failure, Properties parameters) {
        String file = parameters.getProperty(DEFAULT_AUTHORITIES);
        boolean rejected = Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(16)
                .anyMatch(CertificateException.class::isInstance);
        if (file == null || !rejected) {
            return failure;
        }
        return new SharedLogException(
                SharedLogException.Kind.REJECTED,
                "the database's certificate fails the check against " + file
                        + ", which applies because the URL has no sslrootcert: " + FailureText.of(failure),
                "if that file lacks the database's CA, add the CA to it, or add sslrootcert=FILE with that CA to the"
                        + " URL. Otherwise renew the database's certificate");
    }

    /** Returns whether {@code SSL_CERT_FILE} or {@code SSL_CERT_DIR} changes the default CAs. */
    static boolean launcherNamesAuthorities() {
        return System.getProperties().stringPropertyNames().stream()
                .anyMatch(name -> name.startsWith("quorate.authorities."));
    }

    /** Finds a default file in the driver's folder, or else in libpq's. */
    private Optional<String> inHome(String name) {
        String home = System.getProperty("user.home");
        Stream<File> folders = File.separatorChar == '\\'
                ? Stream.of(new File(environment.getOrDefault("APPDATA", home), "postgresql"))
                : Stream.of(home, jdbc ? home : environment.getOrDefault("HOME", home))
                        .map(each -> new File(each, ".postgresql"));
        return folders.map(folder -> new File(folder, name))
                .filter(File::exists)
                .map(File::getPath)
                .findFirst();
    }

    /** A driver among the libraries of an application server cannot load the classes of an application. */
    static boolean driverSeesFactory() {
        try {
            return Class.forName(TlsSockets.class.getName(), false, Driver.class.getClassLoader()) == TlsSockets.class;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }
}
