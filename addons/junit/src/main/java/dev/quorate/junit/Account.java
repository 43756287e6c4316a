/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A user of the endpoints, who may read and write the keys with a prefix. */
record Account(String name, String password, String prefix) {
    private static final String ROOT = "root";

    Account {
        if (name.isEmpty() || password.isEmpty()) {
            throw new IllegalArgumentException("a user needs a name and a password");
        } else if (name.equals(ROOT) && !prefix.isEmpty()) {
            throw new IllegalArgumentException("the user root has all permissions, so it cannot have a prefix");
        }
    }

    /** Adds the users, each with a role of its name, and enables authentication. That needs a root in any case. */
    static void enable(List<Account> accounts, Auth auth) {
        if (accounts.stream().noneMatch(account -> account.name.equals(ROOT))) {
            add(AuthUserAddRequest.withoutPassword(ROOT), "", auth);
        }
        accounts.forEach(account -> add(AuthUserAddRequest.of(account.name, account.password), account.prefix, auth));
        ensure(auth::enable);
    }

    private static void add(AuthUserAddRequest user, String prefix, Auth auth) {
        String name = user.name();
        ensure(() -> auth.userAdd(user));
        ensure(() -> auth.roleAdd(name));
        ensure(() -> auth.roleGrantPermission(
                name, new Permission(PermissionType.READWRITE, KeyRange.prefix(Bytes.utf8(prefix)))));
        ensure(() -> auth.userGrantRole(name, name));
    }

    private static void ensure(Supplier<CompletableFuture<?>> change) {
        Calls.ensure("the users", change, EtcdError.USER_ALREADY_EXIST, EtcdError.ROLE_ALREADY_EXIST);
    }
}
