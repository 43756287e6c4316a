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
}

func (c *checker) findLosses() {
	rollbacks, calls := c.succeeded("rollback"), c.succeeded("get", "put", "swap")
	for i, window := range c.succeeded("loss") {
		found := loss{window: window, rollback: rollbacks[i], after: math.MaxInt64}
		for _, r := range calls {
			if r.End < window.Start {
				found.before = max(found.before, r.Revision)
			} else if r.Start > window.End {
				found.after = min(found.after, r.Revision)
			}
		}
		c.losses = append(c.losses, found)
	}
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
