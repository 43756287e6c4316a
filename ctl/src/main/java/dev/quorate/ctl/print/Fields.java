/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.text.Numbers;
import dev.quorate.ctl.text.Quoted;

/**
 * Writer of lines such as {@code "Name" : value}.
 *
 * @param hex whether ids are hexadecimal
 */
record Fields(Output out, boolean hex) {
    Fields line(String name, String value) {
        out.print("\"").print(name).print("\" : ").println(value);
        return this;
    }

    Fields line(String name, long value) {
        return line(name, Long.toString(value));
    }

    Fields quoted(String name, String value) {
        return line(name, Quoted.of(value));
    }

    /** Writes the id of a cluster or a member. */
    Fields id(String name, long id) {
        return line(name, hex ? Long.toHexString(id) : Long.toUnsignedString(id));
    }

    /** Writes the id of a lease. */
    Fields lease(String name, long id) {
        return line(name, hex ? Numbers.hex16(id) : Long.toString(id));
    }

    Fields blank() {
        out.print("\n");
        return this;
    }

    Fields header(ResponseHeader header) {
        id("ClusterID", header.clusterId()).id("MemberID", header.memberId());
        if (header.revision() > 0) { // responses without keys have no revision
            line("Revision", header.revision());
        }
        return line("RaftTerm", Long.toUnsignedString(header.raftTerm()));
    }

    Fields keyValue(String prefix, KeyValue kv) {
        return line(prefix + "Key", Quoted.of(kv.key()))
                .line(prefix + "CreateRevision", kv.createRevision())
                .line(prefix + "ModRevision", kv.modRevision())
                .line(prefix + "Version", kv.version())
                .line(prefix + "Value", Quoted.of(kv.value()))
                .lease(prefix + "Lease", kv.lease());
    }
}
