// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

var deletable = regexp.MustCompile("^" + root + "(lease|lock|flood|receipt)/")

// checker judges a history. It prints the first violation of each rule in a line that begins with VIOLATED.
type checker struct {
	path     string
	records  []*record
	log      map[int64]*record // the first delivery of each revision
	losses   []loss
	violated map[string]bool
}

func check(path string) bool {
	c := &checker{path: path, log: map[int64]*record{}, violated: map[string]bool{}}
	for lines := json.NewDecoder(bufio.NewReader(must(os.Open(path)))); lines.More(); {
		entry := new(record)
		c.records = append(c.records, must(entry, lines.Decode(entry)))
	}
	for _, kind := range strings.Fields("get put swap audit transfer lease lock fenced event compaction") {
		if len(c.succeeded(kind)) == 0 {
			c.violate("each kind of call succeeds", "no %s has succeeded", kind)
		}
	}
	c.findLosses()
	c.registers()
	c.watches()
	c.restarts()
	c.lostEvents()
	c.writes()
	c.leases()
	for _, audit := range c.succeeded("audit") {
		if audit.Number != total {
			c.violate("balances add up", "%v", audit)
		}
	}
	c.order()
	fmt.Printf("%d records, %d watched revisions\n", len(c.records), len(c.log))
	return len(c.violated) == 0
}

func (r *record) String() string { return string(must(json.Marshal(r))) }

// hasWritten returns whether the client was told that its value is stored.
func (r *record) hasWritten() bool { return r.Value != "" && r.Outcome == ok && r.Seen == r.Expected }

func (c *checker) violate(rule, format string, values ...any) {
	if !c.violated[rule] {
		c.violated[rule] = true
		fmt.Printf("VIOLATED: %s: %s\n", rule, fmt.Sprintf(format, values...))
	}
}

func (c *checker) succeeded(kinds ...string) (found []*record) {
	for _, r := range c.records {
		if r.Outcome == ok && slices.Contains(kinds, r.Kind) {
			found = append(found, r)
		}
	}
	return found
}

// watches checks that each watch delivers each revision once, in order, and as the other watches do.
// All writes are under the watched prefix, so each revision has an event, unless a jump has skipped it.
func (c *checker) watches() {
	const rule = "watches miss and repeat nothing"
	for _, r := range c.succeeded("read of compacted") {
		c.violate(rule, "a watch has skipped revisions that still exist: %v", r)
	}
	last := map[string]int64{}
	for _, r := range c.succeeded("event", "compacted") {
		previous := max(1, last[r.Client])
		last[r.Client] = r.Revision
		if r.Revision <= previous || (r.Kind == "event" && r.Revision != previous+1 && !c.isJump(previous, r)) {
			c.violate(rule, "after revision %d came %v", previous, r)
		}
		if balances := strings.Count(strings.Join(r.Events, " "), bank); balances != 0 && balances != 2 && balances != accounts {
			c.violate(rule, "%v has only a part of a transfer", r)
		}
		if first := c.log[r.Revision]; r.Kind == "event" && first == nil {
			c.log[r.Revision] = r
		} else if r.Kind == "event" && !slices.Equal(slices.Sorted(slices.Values(first.Events)), slices.Sorted(slices.Values(r.Events))) {
			c.violate(rule, "%v differs from %v", r, first)
		}
	}
}

// writes compares the outcome of each write with the events.
func (c *checker) writes() {
	sent, stored, acknowledged := map[string]bool{}, map[string]int64{}, map[int64]*record{}
	for _, r := range c.records {
		sent[r.Key+"="+r.Value] = true
		if other := acknowledged[r.Revision]; r.hasWritten() && other != nil {
			c.violate("no acknowledged write is lost", "%v has the revision of %v", r, other)
		} else if r.hasWritten() {
			acknowledged[r.Revision] = r
		}
	}
	for _, revision := range slices.Sorted(maps.Keys(c.log)) {
		r := c.log[revision]
		for _, event := range r.Events {
			_, value, isPut := strings.Cut(event, "=")
			isUnique := strings.Contains(value, "#") // no balance, and no holder of a lock
			if (isUnique && !sent[event]) || (!isPut && !deletable.MatchString(event)) {
				c.violate("each change has a call", "%v", r)
			}
			if isUnique {
				if stored[event] != 0 && !c.mayBeLostBefore(stored[event], r.End) {
					c.violate("no write is applied twice", "%s has the revisions %d and %d", event, stored[event], revision)
				}
				stored[event] = revision
			}
		}
	}
	for _, r := range c.records {
		revision := stored[r.Key+"="+r.Value]
		if revision != r.Revision && c.mayBeLostBefore(revision, r.End) {
			revision = 0
		}
		if r.hasWritten() && revision != r.Revision && (revision != 0 || c.log[r.Revision] != nil) {
			c.violate("no acknowledged write is lost", "%v, but that revision is %v", r, c.log[r.Revision])
		} else if !r.hasWritten() && r.Outcome != unknown && revision != 0 {
			c.violate("a rejected write changes nothing", "%v has the revision %d", r, revision)
		}
	}
}

// leases checks that a key lives for its TTL after each grant and renewal, unless its lease is revoked.
// A renewal during a partition does not count, because a deposed leader may have answered it.
func (c *checker) leases() {
	promises, revoked := map[string]*record{}, map[string]int64{}
	partitions := c.succeeded("partition")
	for _, r := range c.records {
		if r.Kind == "lease" && r.Outcome == ok {
			overlaps := func(partition *record) bool { return partition.Start < r.End && r.Start < partition.End }
			if promises[r.Key] == nil || !slices.ContainsFunc(partitions, overlaps) {
				promises[r.Key] = r
			}
		} else if r.Kind == "revoke" {
			revoked[r.Key] = r.Start
		}
	}
	for r := range maps.Values(c.log) {
		for _, key := range r.Events {
			promise := promises[key]
			if promise != nil && c.mayBeLostBefore(r.Revision, promise.End) {
				continue // the lease has come back
			}
			if promise != nil && r.End < promise.Start+promise.Number*int64(time.Second) && (revoked[key] == 0 || r.End < revoked[key]) {
				c.violate("no lease expires early", "%v, but %v", promise, r)
			}
		}
	}
}

// order checks that revisions and fencing tokens follow real time, and that no former holder writes after a later one.
func (c *checker) order() {
	calls := c.succeeded("get", "put", "swap", "audit", "transfer", "fenced")
	c.rises("revisions never decrease", calls, func(earlier, later *record) int { return cmp.Compare(earlier.Revision, later.Revision) })
	c.rises("tokens rise", c.succeeded("lock"), func(earlier, later *record) int { return cmp.Compare(earlier.Number+1, later.Number) })
	writes := c.succeeded("fenced")
	slices.SortFunc(writes, func(a, b *record) int { return cmp.Compare(a.Revision, b.Revision) })
	for i := 1; i < len(writes); i++ {
		if writes[i].Number <= writes[i-1].Number && !c.mayBeLostBefore(writes[i-1].Revision, writes[i].End) {
			c.violate("tokens rise", "%v follows %v", writes[i], writes[i-1])
		}
	}
}

// rises compares each call with the highest one among those that had ended before its start.
func (c *checker) rises(rule string, calls []*record, compare func(earlier, later *record) int) {
	ended := slices.SortedFunc(slices.Values(calls), func(a, b *record) int { return cmp.Compare(a.End, b.End) })
	slices.SortFunc(calls, func(a, b *record) int { return cmp.Compare(a.Start, b.Start) })
	var highest *record
	for _, call := range calls {
		for ; len(ended) > 0 && ended[0].End < call.Start; ended = ended[1:] {
			if highest == nil || compare(highest, ended[0]) <= 0 {
				highest = ended[0]
			}
		}
		if highest != nil && compare(highest, call) > 0 {
			c.violate(rule, "%v follows %v", call, highest)
		}
	}
}
