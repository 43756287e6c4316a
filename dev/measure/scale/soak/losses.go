// SPDX-License-Identifier: Apache-2.0

package main

import (
	"math"
	"slices"
)

// loss is a restore or a lossy failover. During the rollback, the store returns to a state that it had during the window.
type loss struct {
	window, rollback *record
	before, after    int64 // only the revisions between these two may be lost
	settled          int64 // a revision by which all instances had recovered, so the loss causes no later compaction
}

func (c *checker) findLosses() {
	rollbacks := c.succeeded("rollback")
	for i, window := range c.succeeded("loss") {
		found := loss{window: window, rollback: rollbacks[i], settled: math.MaxInt64}
		found.before, found.after = c.revisionsAround(window)
		for _, r := range c.succeeded("settled") {
			if r.Start > window.End {
				found.settled = min(found.settled, r.Revision)
			}
		}
		c.losses = append(c.losses, found)
	}
}

// revisionsAround returns the last revision that a call has seen before a fault, and the first one after it.
func (c *checker) revisionsAround(fault *record) (before, after int64) {
	after = math.MaxInt64
	for _, r := range c.succeeded("get", "put", "swap") {
		if r.End < fault.Start {
			before = max(before, r.Revision)
		} else if r.Start > fault.End {
			after = min(after, r.Revision)
		}
	}
	return before, after
}

// mayBeLostBefore returns whether a rollback before a time may have undone a revision.
func (c *checker) mayBeLostBefore(revision, time int64) bool {
	return slices.ContainsFunc(c.losses, func(l loss) bool { return l.before < revision && revision < l.after && l.rollback.Start < time })
}

// mayRepeat returns whether a write was pending during a rollback. Its instance may then have sent it to both histories.
func (c *checker) mayRepeat(r *record) bool {
	return slices.ContainsFunc(c.losses, func(l loss) bool {
		return r.Start < l.rollback.End && (r.Outcome == unknown || l.rollback.Start < r.End)
	})
}
