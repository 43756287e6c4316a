/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core.tracker;

import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.ConfChangeSingle;
import java.util.List;
import java.util.function.Function;

/** Applies configuration changes one after the other and describes each result, for scripts of another package. */
public final class ConfChangeSequence {
    private static final InflightLimits LIMITS = new InflightLimits(10, 0);

    private ConfChanger.Outcome current = new ConfChanger.Outcome(Configuration.EMPTY, ProgressMap.EMPTY);

    /** Creates a sequence that begins with an empty configuration. */
    public ConfChangeSequence() {}

    /**
     * Applies a simple change.
     *
     * @param changes the single changes
     * @param lastIndex last index of the log
     * @return the new configuration and progress, or the error
     */
    public String simple(List<ConfChangeSingle> changes, long lastIndex) {
        return apply(changer -> changer.simple(changes), lastIndex);
    }

    /**
     * Enters a joint configuration.
     *
     * @param autoLeave whether the leader leaves it automatically
     * @param changes the single changes
     * @param lastIndex last index of the log
     * @return the new configuration and progress, or the error
     */
    public String enterJoint(boolean autoLeave, List<ConfChangeSingle> changes, long lastIndex) {
        return apply(changer -> changer.enterJoint(autoLeave, changes), lastIndex);
    }

    /**
     * Leaves the joint configuration.
     *
     * @param lastIndex last index of the log
     * @return the new configuration and progress, or the error
     */
    public String leaveJoint(long lastIndex) {
        return apply(ConfChanger::leaveJoint, lastIndex);
    }

    private String apply(Function<ConfChanger, ConfChanger.Outcome> change, long lastIndex) {
        try {
            current = change.apply(new ConfChanger(current, LIMITS, lastIndex));
            return current.configuration() + "\n" + current.progress();
        } catch (ConfChangeException e) {
            return FailureText.of(e);
        }
    }
}
