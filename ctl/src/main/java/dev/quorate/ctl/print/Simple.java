/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.ctl.io.Output;

/**
 * Writer of plain lines.
 *
 * @param err stream for error messages
 * @param hex whether keys and values are hexadecimal
 * @param valuesOnly whether keys are omitted
 */
record Simple(Output out, Output err, boolean hex, boolean valuesOnly) {
    Simple line(String text) {
        out.println(text);
        return this;
    }

    Simple keyValue(KeyValue kv) {
        if (!valuesOnly) {
            bytes(kv.key());
        }
        bytes(kv.value());
        return this;
    }

    private void bytes(Bytes bytes) {
        if (hex) {
            StringBuilder digits = new StringBuilder(bytes.length() * 4);
            for (int i = 0; i < bytes.length(); i++) {
                digits.append("\\x")
                        .append(Character.forDigit((bytes.at(i) >> 4) & 0xF, 16))
                        .append(Character.forDigit(bytes.at(i) & 0xF, 16));
            }
            out.println(digits.toString());
        } else {
            out.println(bytes);
        }
    }
}
