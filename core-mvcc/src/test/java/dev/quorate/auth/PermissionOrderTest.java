/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.auth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

class PermissionOrderTest {
    private static final String INDEXES = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    /** Permissions with the same start key differ in the end of their range. */
    @ParameterizedTest
    @CsvFileSource(resources = "sorted-by-go.txt", delimiter = ' ')
    void keepsTheOrderOfGo(String keys, String expected) {
        List<Permission> permissions = new ArrayList<>();
        for (int i = 0; i < keys.length(); i++) {
            KeyRange range = new KeyRange(Bytes.utf8(keys.substring(i, i + 1)), Bytes.utf8("~" + INDEXES.charAt(i)));
            permissions.add(new Permission(PermissionType.READ, range));
        }
        Permission added = permissions.removeLast();

        StringBuilder order = new StringBuilder();
        PermissionOrder.add(permissions, added)
                .forEach(permission ->
                        order.append(permission.range().end().toUtf8().charAt(1)));

        assertThat(order).hasToString(expected);
    }
}
