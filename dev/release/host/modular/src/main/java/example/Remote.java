/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Quorate;

/** Writes a greeting to the store at the URL in its argument. */
public final class Remote {
    public static void main(String[] arguments) {
        try (Quorate store = Quorate.open(arguments[0])) {
            store.put("greeting", "hello");
        }
    }
}
