/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.model.HashKvResponse;
import dev.quorate.ctl.text.Numbers;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Reports about snapshot files. */
@API(status = API.Status.INTERNAL)
public final class FileReports {
    private FileReports() {}

    /**
     * Statistics of a snapshot file.
     *
     * @param hash checksum
     * @param revision last revision
     * @param version storage version; may be empty; null to omit the field
     */
    public record Status(
            int hash,
            long revision,
            long totalKeys,
            long sizeBytes,
            @Nullable String version) {}

    /**
     * Returns the report of a snapshot file.
     *
     * @param status its content
     */
    public static Report status(Status status) {
        String version = status.version();
        return new Report() {
            @Override
            void simple(Simple out) {
                table().writeLines(out.out());
            }

            @Override
            void fields(Fields out) {
                out.line("Hash", Integer.toUnsignedString(status.hash()))
                        .line("Revision", status.revision())
                        .line("Keys", status.totalKeys())
                        .line("Size", status.sizeBytes());
                if (version != null) {
                    out.line("Version", version);
                }
            }

            @Override
            void json(Json out, boolean hex) {
                out.open("{")
                        .name("hash")
                        .literal(Integer.toUnsignedString(status.hash()))
                        .name("revision")
                        .literal(Long.toString(status.revision()))
                        .name("totalKey")
                        .literal(Long.toString(status.totalKeys()))
                        .name("totalSize")
                        .literal(Long.toString(status.sizeBytes()));
                if (version != null) {
                    out.name("version").textValue(version);
                }
                out.close("}");
            }

            @Override
            Table table() {
                String hash = Integer.toHexString(status.hash());
                String revision = Long.toString(status.revision());
                String keys = Long.toString(status.totalKeys());
                String size = Numbers.size(status.sizeBytes());
                return version == null
                        ? new Table("hash", "revision", "total keys", "total size").row(hash, revision, keys, size)
                        : new Table("hash", "revision", "total keys", "total size", "version")
                                .row(hash, revision, keys, size, version);
            }
        };
    }

    /** Returns the report of the hash of the keys in a file. */
    public static Report hashKv(HashKvResponse hash) {
        String value = Integer.toUnsignedString(hash.hash());
        return new Report() {
            @Override
            void simple(Simple out) {
                table().writeLines(out.out());
            }

            @Override
            void fields(Fields out) {
                out.line("Hash", value)
                        .line("Hash revision", hash.hashRevision())
                        .line("Compact revision", hash.compactRevision());
            }

            @Override
            void json(Json out, boolean hex) {
                out.open("{")
                        .name("hash")
                        .literal(value)
                        .name("hashRevision")
                        .literal(Long.toString(hash.hashRevision()))
                        .name("compactRevision")
                        .literal(Long.toString(hash.compactRevision()))
                        .close("}");
            }

            @Override
            Table table() {
                return new Table("hash", "hash revision", "compact revision")
                        .row(value, Long.toString(hash.hashRevision()), Long.toString(hash.compactRevision()));
            }
        };
    }
}
