/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

/** The faults, outcomes and conditional rules of a simulation of the recipes. */
enum RecipeEvent {
    PARTITION,
    MEMBER_PAUSE,
    MEMBER_CRASH,
    CLIENT_PAUSE,
    CLIENT_CRASH,
    CONNECTION_STALL,
    CONNECTION_RESET,
    LATE_WRITE,
    EMBEDDED_RESTART,
    EVICTION,
    REMOTE_HOLD,
    EMBEDDED_HOLD,
    HOLD_AFTER_WAIT,
    LEASE_REUSED,
    WAIT_ABANDONED,
    HOLD_RELEASED,
    HOLD_LOST,
    GUARDED_WRITE,
    GUARDED_WRITE_REFUSED,
    TERM,
    TERM_LOST,
    REGISTRATION_RETURNED,
    WATCH_CHANGE,
    WATCH_COMPACTED,
    VIEW_CHANGE,
    VIEW_LISTED_AGAIN,
    VIEW_AWAITED,
    TOKENS_COMPARED,
    EXCLUSION_CHECKED
}
