// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"time"
)

const (
	jumpMin      = 100              // revisions, which is a millisecond of the database's clock
	retentionMin = 15 * time.Second // below the members' --auto-compaction-retention
	restartsMin  = 3                // with fewer, compactions may overtake every watch by chance
)

// isJump returns whether the store may have skipped all revisions between a watch's previous one and its next event.
func (c *checker) isJump(previous int64, event *record) bool {
	return event.Revision-previous > jumpMin && !slices.ContainsFunc(c.records, func(r *record) bool {
		missed := previous < r.Revision && r.Revision < event.Revision && (r.Kind == "event" || r.hasWritten())
		return missed && !c.mayBeLostBefore(r.Revision, event.End)
	})
}

// restarts checks that only a compaction or a loss ends a watch as compacted, and that watches have crossed lossless restarts.
func (c *checker) restarts() {
	const rule = "a lossless event ends no watch"
	if len(c.succeeded("database")) == 0 {
		return
	}
	restarts := c.succeeded("database crash", "switchover", "synchronous failover", "moved address")
	last, crossed, causes := map[string]record{}, map[*record]bool{}, map[string]int{}
	for _, r := range c.succeeded("event", "compacted") {
		previous := last[r.Client]
		last[r.Client] = *r
		if r.Kind == "compacted" {
			cause := c.causeOfEnd(max(1, previous.Revision), r)
			causes[cause]++
			if cause == "none" {
				c.violate(rule, "after revision %d came %v", previous.Revision, r)
			}
		} else if r.Revision > previous.Revision+1 {
			for _, restart := range restarts {
				if before, after := c.revisionsAround(restart); before <= previous.Revision && previous.Revision < after {
					crossed[restart] = true
				}
			}
		}
	}
	fmt.Printf("watches continued through %d of %d lossless restarts; causes of compacted watches: %v\n", len(crossed), len(restarts), causes)
	if len(crossed) == 0 && len(restarts) >= restartsMin {
		c.violate(rule, "no watch has continued through any of %d restarts", len(restarts))
	}
}

// causeOfEnd returns what may have discarded the history after a watch's previous revision.
func (c *checker) causeOfEnd(previous int64, end *record) string {
	overtakes := func(r *record) bool { return r.Start < end.Start && previous < r.Revision }
	wasCurrent := func(r *record) bool { return r.Revision <= previous && end.Start-r.Start < int64(retentionMin) }
	switch {
	case slices.ContainsFunc(c.losses, func(l loss) bool { return l.rollback.Start < end.Start && previous < l.settled }):
		return "loss"
	case slices.ContainsFunc(c.succeeded("compaction request"), overtakes):
		return "compaction"
	case len(c.succeeded("retention")) > 0 && !slices.ContainsFunc(c.succeeded("get"), wasCurrent):
		return "retention"
	}
	return "none"
}

// lostEvents checks that a watch which has delivered a lost write ends as compacted before it continues in the new history.
func (c *checker) lostEvents() {
	doomed := c.succeeded("doomed write")
	for i, l := range c.losses {
		misled := map[string]bool{}
		for _, r := range c.succeeded("event", "compacted") {
			if r.Kind == "event" && r.Revision >= l.after && misled[r.Client] {
				c.violate("no watch continues after a lost write", "after revision %d came %v", doomed[i].Revision, r)
			}
			misled[r.Client] = r.Kind == "event" && (misled[r.Client] || r.Revision == doomed[i].Revision)
		}
	}
}
