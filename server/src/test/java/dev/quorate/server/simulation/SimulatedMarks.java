/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.server.datadir.Marks;
import java.util.Map;
import java.util.Optional;

/**
 * The small files of a simulated data directory.
 *
 * @param survive runs before and after each change, and throws if the process has died
 */
record SimulatedMarks(Map<String, String> files, Runnable survive) implements Marks {
    @Override
    public Optional<String> read(String name) {
        return Optional.ofNullable(files.get(name));
    }

    @Override
    public void write(String name, String text) {
        survive.run();
        files.put(name, text);
        survive.run();
    }

    @Override
    public void delete(String name) {
        survive.run();
        files.remove(name);
        survive.run();
    }

    @Override
    public String place(String name) {
        return "member/" + name;
    }
}
