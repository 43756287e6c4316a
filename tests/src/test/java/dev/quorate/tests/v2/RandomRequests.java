/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generates requests for a few nodes, so that most of them depend on what earlier ones have done. */
final class RandomRequests {
    private static final List<String> NAMES = List.of("a", "b", "_c");
    private static final List<String> VALUES = List.of("x", "y", "z");

    private final Random random;

    RandomRequests(long seed) {
        random = new Random(seed);
    }

    List<String> next(int count) {
        List<String> lines = new ArrayList<>();
        while (lines.size() < count) {
            lines.add(next());
        }
        return lines;
    }

    private String next() {
        String path = "/v2/keys/random";
        for (int depth = random.nextInt(3); depth >= 0; depth--) {
            path += "/" + one(NAMES);
        }
        return switch (random.nextInt(10)) {
            case 0, 1, 2 -> "PUT " + path + " value=" + one(VALUES) + options();
            case 3 -> "PUT " + path + " dir=true" + one(List.of("", "&prevExist=false", "&ttl=1000"));
            case 4 -> "POST " + path + " value=" + one(VALUES);
            case 5 -> "DELETE " + path + "?" + one(List.of("x", "dir=true", "recursive=true", "prevValue=x"));
            default ->
                "GET " + path + "?sorted=true&recursive=" + random.nextBoolean() + "&quorum=" + random.nextBoolean();
        };
    }

    private String options() {
        return one(List.of(
                "",
                "",
                "",
                "&prevExist=true",
                "&prevExist=false",
                "&prevValue=" + one(VALUES),
                "&prevIndex=@" + random.nextInt(300),
                "&ttl=1000",
                "&ttl=1000&prevExist=true",
                "&ttl=2000&prevValue=" + one(VALUES)));
    }

    private String one(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
