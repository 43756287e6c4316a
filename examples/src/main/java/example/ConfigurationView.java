/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static dev.quorate.Txn.put;

import dev.quorate.Quorate;
import dev.quorate.View;

/** Keeps a local copy of a configuration, which never shows half of a change. */
public final class ConfigurationView {
    private ConfigurationView() {}

    public static void main(String[] args) throws InterruptedException {
        try (Quorate store = Quorate.open("mem:")) { // or "file:data", or "https://a:2379,https://b:2379"
            Quorate config = store.namespace("config/");
            config.txn().then(put("host", "db1"), put("port", "5432")).commit();

            View view = config.view("");
            View.Snapshot first = view.snapshot();
            System.out.println("at the start: " + address(first));

            long moved = config.txn().then(put("host", "db2"), put("port", "6432")).commit().revision();
            System.out.println("after the move: " + address(view.await(moved)));
            System.out.println("the first snapshot still has: " + address(first));
        }
    }

    /** Reads from memory. Both keys come from one snapshot, so they belong together. */
    private static String address(View.Snapshot config) {
        return config.get("host").orElseThrow().text() + ":" + config.get("port").orElseThrow().text();
    }
}
