/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

/** One use of a recipe by an {@link Application}, with the rules of that recipe. */
interface Use {
    /** Does something random that the application might do. Called while its process runs. */
    default void act() {}

    /** Checks the rules. Called after each event, also while the process is paused. */
    default void check() {}

    /** Called when the faults have ended. */
    default void onRepair() {}

    /** Returns whether the recipe has done what it must do once the faults have ended. */
    boolean hasRecovered();

    void close();

    /** Returns whether the recipe has ended, after {@link #close} or by itself. */
    boolean isEnded();
}
