/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import static dev.quorate.dist.settings.SettingsTest.asEtcd;
import static dev.quorate.dist.settings.SettingsTest.assertWarns;
import static dev.quorate.dist.settings.SettingsTest.ofFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NearMissTest {
    /** Gives a variable, or a line of the file. The name is a path, so that the default directory is temporary. */
    private Settings withOne(String setting, Path folder) throws IOException {
        String name = folder.resolve("m").toString();
        String[] variable = setting.split("=", 2);
        return variable.length == 2
                ? SettingsTest.of(Map.of("name", name), Map.of(variable[0], variable[1]))
                : ofFile(folder, "name: " + name + "\n" + setting);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        ETCD_DATABASE_URL=          | database-url     | false
        ETCD_DATABSE_URL=secret     | database-url     | false
        quorate_database_url=secret | database-url     | false
        ETCD_DATADIR=secret         | data-dir         | false
        ETCD_DAAT_DIR=secret        | data-dir         | false
        QUORATE_DATA_DIR=secret     | data-dir         | false
        ETCD_CONFIGFILE=secret      | config-file      | false
        data_dir: secret            | data-dir         | false
        walDir: secret              | wal-dir          | false
        initial-snapshots: secret   | initial-snapshot | false
        ETCD_BACKUPS_DIR=secret     | backup-dir       | true
        QUORATE_BACKUP_URI=secret   | backup-url       | true
        backup_dir: secret          | backup-dir       | true
        backup: {url: secret}       | backup-url       | true
        """)
    void opensNothingAfterANearMiss(String given, String meant, boolean always, @TempDir Path folder)
            throws IOException {
        assertThatThrownBy(withOne(given, folder)::member)
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContainingAll(given.split("[=:]")[0], meant)
                .hasMessageNotContaining("secret");
        Settings ofEtcd = withOne(given, folder);
        asEtcd(() -> assertThat(catchThrowable(ofEtcd::member) != null).isEqualTo(meant.equals("database-url")));

        Files.createDirectories(folder.resolve("m.etcd/member"));
        if (always) {
            assertThatThrownBy(withOne(given, folder)::member).hasMessageContaining("backups");
        } else {
            assertWarns(withOne(given, folder), given.split("[=:]")[0]);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ETCD_PORT=tcp://10.0.0.1:2379",
                "ETCD_BACKUP_PORT=tcp://10.0.0.1:80",
                "QUORATE_SERVICE_HOST=10.0.0.1",
                "ETCD_CONF_FILE=/etc/etcd.yaml",
                "ETCD_SSL_DIR=/etc/ssl",
                "ETCD_INIT_SNAPSHOTS_DIR=/init",
                "DATABASE_URL=postgres://db/app",
                "BACKUP_DIR=/backups",
                "ETCD_BACKUPS_DIR=",
                "wal_dir: ''",
                "max_txn_ops: 5",
                "backup_dir: a\nbackup-dir: b"
            })
    void startsBesideOtherUnknownNames(String given, @TempDir Path folder) throws IOException {
        assertThatCode(withOne(given, folder)::member).doesNotThrowAnyException();
    }

    @Test
    void anEmbeddedMemberOpensNothingAfterANearMiss(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("c.yaml"), "database_url: postgres://db/app");
        EmbeddedMember.Builder plain = EmbeddedMember.on(folder.resolve("data")).storage("h2");
        ThrowingCallable start = () -> EmbeddedMember.on(folder.resolve("data"))
                .configFile(file)
                .start()
                .close();
        assertThatThrownBy(start).hasMessageContainingAll("database_url", "a new store");
        assertThat(folder.resolve("data")).doesNotExist();
        plain.start().close();
        assertThatCode(start).doesNotThrowAnyException();
    }
}
