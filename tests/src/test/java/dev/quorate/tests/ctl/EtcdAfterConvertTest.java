/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.tests.datadir.Members;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A complete conversion succeeds, even if a restarted etcd opens {@code snap/db} before the command has ended. */
@Tag("slow")
@Timeout(120)
class EtcdAfterConvertTest {
    @ParameterizedTest
    @CsvSource({"h2,bbolt", "bbolt,h2"})
    void onlyWarns(String from, String to, @TempDir Path work) {
        Path data = work.resolve("data");
        Members.create(data, null, from, TestSeed.random());
        List<StorageEngine> etcd = new ArrayList<>();
        ByteArrayOutputStream out = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
                if (etcd.isEmpty()) {
                    etcd.add(StorageEngines.named("bbolt").open(data.resolve("member/snap"), Buckets.ALL));
                }
            }
        };
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Console console = new Console(
                InputStream.nullInputStream(),
                Output.forMessages(out),
                new Output(err),
                Map.of(),
                new SystemTimer(),
                new InProcessCtl(""),
                new Resources());

        int code =
                Programs.named("quoratectl").run(List.of("storage", "convert", data.toString(), "--to", to), console);
        etcd.forEach(StorageEngine::close);

        assertThat(err.toString(StandardCharsets.UTF_8)).contains("Warning: the conversion is complete", "in use");
        assertThat(code).isZero();
    }
}
