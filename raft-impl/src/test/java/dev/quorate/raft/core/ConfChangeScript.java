/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.api.text.FailureText;
import dev.quorate.raft.core.tracker.ConfChangeSequence;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfChangeSingle;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the commands of configuration change scripts.
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code confchange/datadriven_test.go}.
 */
final class ConfChangeScript implements ScriptRunner {
    private final ConfChangeSequence sequence = new ConfChangeSequence();
    private long lastIndex;

    @Override
    public String run(Script.Block block) {
        try {
            List<ConfChangeSingle> changes = changes(block.input());
            return switch (block.command()) {
                case "simple" -> sequence.simple(changes, lastIndex);
                case "enter-joint" ->
                    sequence.enterJoint(
                            block.arg("autoleave")
                                    .map(arg -> Script.Arg.parseBoolean(arg.value()))
                                    .orElse(false),
                            changes,
                            lastIndex);
                case "leave-joint" -> {
                    if (!changes.isEmpty()) {
                        throw new ScriptException("this command takes no input");
                    }
                    yield sequence.leaveJoint(lastIndex);
                }
                default -> throw new ScriptException("unknown command");
            };
        } catch (ScriptException e) {
            return FailureText.of(e);
        } finally {
            lastIndex++;
        }
    }

    /** Parses changes such as {@code v1 l2 r3 u4}: add voter, add learner, remove, update. */
    static List<ConfChangeSingle> changes(List<String> input) {
        List<ConfChangeSingle> changes = new ArrayList<>();
        String text = String.join("\n", input).strip();
        if (text.isEmpty()) {
            return changes;
        }
        for (String token : text.split(" ", -1)) {
            if (token.length() < 2) {
                throw new ScriptException("unknown token " + token);
            }
            ConfChange.Type type = switch (token.charAt(0)) {
                case 'v' -> ConfChange.Type.ADD_NODE;
                case 'l' -> ConfChange.Type.ADD_LEARNER_NODE;
                case 'r' -> ConfChange.Type.REMOVE_NODE;
                case 'u' -> ConfChange.Type.UPDATE_NODE;
                default -> throw new ScriptException("unknown input: " + token);
            };
            changes.add(new ConfChangeSingle(type, number(token.substring(1))));
        }
        return changes;
    }

    private static long number(String digits) {
        try {
            return Long.parseUnsignedLong(digits);
        } catch (NumberFormatException e) {
            throw new ScriptException("strconv.ParseUint: parsing \"" + digits + "\": invalid syntax");
        }
    }
}
