// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// checkerLimit is the time that Porcupine gets for one register.
const checkerLimit = time.Minute

// content is the state of a register. A loss is two steps: one saves the value, and the rollback returns to it.
type content struct {
	value, saved string
	doomed       bool // between these steps
}

// lostCopy is the kind of a write's optional second effect, which a rollback undoes.
const lostCopy = "lost copy"

var register = porcupine.Model{
	Init: func() any { return content{} },
	Step: func(state, input, _ any) (bool, any) {
		old, r := state.(content), input.(*record)
		written := content{r.Value, old.saved, old.doomed}
		switch {
		case r.Kind == "loss":
			return true, content{old.value, old.value, true}
		case r.Kind == "rollback":
			return old.doomed, content{value: old.saved}
		case r.Kind == lostCopy && !old.doomed:
			return true, old
		case r.Kind == "put" || r.Kind == lostCopy:
			return true, written
		case r.Kind == "swap" && (r.Outcome == unknown || r.Seen == r.Expected):
			return old.value == r.Expected, written
		default:
			return old.value == r.Seen, old
		}
	},
	DescribeOperation: func(input, _ any) string {
		r := input.(*record)
		return fmt.Sprintf("%s %s, seen %q", r.Kind, r.Value, r.Seen)
	},
}

// registers lets Porcupine judge each register.
//
// Values are unique, and each call that depends on a value reports it. So a write with an unknown outcome has taken
// effect if a call has seen its value. Otherwise, no result depends on that write, and it is left out.
func (c *checker) registers() {
	const rule = "registers are linearizable"
	seen := map[string]bool{}
	for _, r := range c.succeeded("get", "swap") {
		seen[r.Seen] = true
	}
	histories, clients := map[string][]porcupine.Operation{}, map[string]int{}
	for _, r := range c.records {
		if !strings.HasPrefix(r.Key, registers) {
			continue
		}
		if _, known := clients[r.Client]; !known {
			clients[r.Client] = len(clients)
		}
		call := porcupine.Operation{ClientId: clients[r.Client], Input: r, Call: r.Start, Return: r.End}
		if r.Value != "" && seen[r.Value] && c.mayRepeat(r) {
			lost := call
			lost.Input, lost.Return = &record{Kind: lostCopy, Value: r.Value}, math.MaxInt64
			histories[r.Key] = append(histories[r.Key], lost)
		}
		if r.Outcome == unknown && r.Value != "" && seen[r.Value] {
			call.Return = math.MaxInt64
		} else if r.Outcome != ok {
			continue
		}
		histories[r.Key] = append(histories[r.Key], call)
	}
	steps := c.succeeded("loss", "rollback")
	for _, key := range slices.Sorted(maps.Keys(histories)) {
		for _, r := range steps {
			histories[key] = append(histories[key], porcupine.Operation{ClientId: len(clients), Input: r, Call: r.Start, Return: r.End})
		}
		switch result, details := porcupine.CheckOperationsVerbose(register, histories[key], checkerLimit); result {
		case porcupine.Unknown:
			c.violate(rule, "Porcupine has timed out on %s", key)
			return
		case porcupine.Illegal:
			page := c.path + ".html"
			c.violate(rule, "%s is not; see %s", key, must(page, porcupine.VisualizePath(register, details, page)))
			return
		}
	}
}
