/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.AuthMessages;
import dev.quorate.api.model.AuthNamesResponse;
import dev.quorate.api.model.AuthResponse;
import dev.quorate.api.model.AuthRoleGetResponse;
import dev.quorate.api.model.AuthStatusResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.text.Quoted;
import org.apiguardian.api.API;

/** Reports about users, roles and permissions. */
@API(status = API.Status.INTERNAL)
public final class AuthReports {
    private static final String ROOT = "root";

    private AuthReports() {}

    /**
     * Returns the report of a change.
     *
     * @param sentence confirmation in the simple format
     */
    public static Report changed(AuthResponse response, String sentence) {
        return new HeaderReport(response.header(), sentence);
    }

    /** Returns the report of the list of users. */
    public static Report users(AuthNamesResponse response) {
        return new Names(response, "users");
    }

    /** Returns the report of the list of roles. */
    public static Report roles(AuthNamesResponse response) {
        return new Names(response, "roles") {
            @Override
            void fields(Fields out) {
                out.header(response.header());
                StringBuilder names = new StringBuilder("\"Roles\" :");
                response.names().forEach(name -> names.append(' ').append(Quoted.of(name)));
                out.out().println(names.toString());
            }
        };
    }

    /** Returns the report of the roles of a user. */
    public static Report user(String user, AuthNamesResponse response) {
        return new Names(response, "roles") {
            @Override
            void simple(Simple out) {
                out.line("User: " + user);
                out.line("Roles:" + (response.names().isEmpty() ? "" : " ") + String.join(" ", response.names()));
            }
        };
    }

    /** Returns the report of the state of authentication. */
    public static Report status(AuthStatusResponse response) {
        return new Report() {
            @Override
            void simple(Simple out) {
                out.line("Authentication Status: " + response.enabled());
                out.line("AuthRevision: " + Long.toUnsignedString(response.authRevision()));
            }

            @Override
            void json(Json out, boolean hex) {
                out.open("{")
                        .header(response.header())
                        .bool("enabled", response.enabled())
                        .unsigned("authRevision", response.authRevision())
                        .close("}");
            }

            @Override
            void protobuf(ProtoWriter out) {
                AuthMessages.write(out, response);
            }
        };
    }

    /**
     * Returns the report of the permissions of a role.
     *
     * @param role name of the role
     */
    public static Report role(String role, AuthRoleGetResponse response) {
        return new Role(role, response);
    }

    private static class Names extends Report {
        private final AuthNamesResponse response;
        private final String field;

        Names(AuthNamesResponse response, String field) {
            this.response = response;
            this.field = field;
        }

        @Override
        void simple(Simple out) {
            response.names().forEach(out::line);
        }

        @Override
        void json(Json out, boolean hex) {
            out.open("{")
                    .header(response.header())
                    .texts(field, response.names())
                    .close("}");
        }

        @Override
        void protobuf(ProtoWriter out) {
            AuthMessages.write(out, response);
        }
    }

    private static final class Role extends Report {
        private final String role;
        private final AuthRoleGetResponse response;

        Role(String role, AuthRoleGetResponse response) {
            this.role = role;
            this.response = response;
        }

        @Override
        void simple(Simple out) {
            out.line("Role " + role);
            section(out, "KV Read:", PermissionType.READ);
            section(out, "KV Write:", PermissionType.WRITE);
        }

        private void section(Simple out, String title, PermissionType type) {
            out.line(title);
            if (role.equals(ROOT) && response.permissions().isEmpty()) {
                out.line("\t[, <open ended>");
            }
            for (Permission permission : response.permissions()) {
                if (permission.type() == type || permission.type() == PermissionType.READWRITE) {
                    line(out.out(), permission.range());
                }
            }
        }

        private static void line(Output out, KeyRange range) {
            Bytes key = range.key();
            if (range.isSingle()) {
                out.print("\t").println(key);
                return;
            }
            out.print("\t[").print(key).print(", ");
            if (range.isFromKey()) {
                out.print("<open ended>");
            } else {
                out.print(range.end()).print(")");
            }
            if (!key.isEmpty() && KeyRange.prefix(key).end().equals(range.end())) {
                out.print(" (prefix ").print(key).print(")");
            }
            out.print("\n");
        }

        @Override
        void fields(Fields out) {
            out.header(response.header());
            for (Permission permission : response.permissions()) {
                out.line("PermType", " " + permission.type().name());
                out.line("Key", Quoted.of(permission.range().key()));
                out.line("RangeEnd", Quoted.of(permission.range().end()));
            }
        }

        @Override
        void json(Json out, boolean hex) {
            out.open("{").header(response.header());
            if (!response.permissions().isEmpty()) {
                out.name("perm").open("[");
                for (Permission permission : response.permissions()) {
                    out.open("{")
                            .number("permType", permission.type().ordinal())
                            .bytes("key", permission.range().key())
                            .bytes("range_end", permission.range().end())
                            .close("}");
                }
                out.close("]");
            }
            out.close("}");
        }

        @Override
        void protobuf(ProtoWriter out) {
            AuthMessages.write(out, response);
        }
    }
}
