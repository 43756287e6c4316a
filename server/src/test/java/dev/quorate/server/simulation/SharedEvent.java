/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

/** The faults, outcomes and conditional rules that a {@link SharedSimulation} counts. */
enum SharedEvent {
    LOST_REPLY,
    LOST_HINT,
    LATE_STATEMENT,
    INTERRUPTED_WAIT,
    CORRUPT_UPLOAD,
    FREEZE,
    KILL,
    CLEAN_STOP,
    SNAPSHOT,
    RESENT_WRITE,
    CHORE,
    FENCED_CHORE,
    WRITE,
    READ,
    READ_OF_DEPOSED,
    READ_OF_SKIPPED,
    WATCH_EVENT,
    WATCH_ACROSS_A_JUMP,
    WATCH_OF_LOST_WRITE,
    RENEWAL,
    EXPIRY,
    LOCK,
    JUMP,
    RAISE,
    REPORTED_LOSS,
    CALL_BEFORE_AUTH_ENABLE,
    CALL_WITH_A_FORMER_ROLE,
    STUCK_RELOAD
}
