/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

/** A setting of etcd 3.7.1. The flag or the key is {@code -} if there is none. */
public record EtcdSetting(String flag, String key, String fallback) {
    public static List<EtcdSetting> all() throws IOException {
        try (InputStream table = Objects.requireNonNull(EtcdSetting.class.getResourceAsStream("etcd-settings.tsv"))) {
            return new String(table.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> (line + "\t").split("\t", -1))
                    .map(cells -> new EtcdSetting(cells[0], cells[1], cells[2]))
                    .toList();
        }
    }
}
