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

var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		switch r := input.(*record); {
		case r.Kind == "put":
			return true, r.Value
		case r.Kind == "swap" && (r.Outcome == unknown || r.Seen == r.Expected):
			return state == r.Expected, r.Value
		default:
			return state == r.Seen, state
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
		if r.Outcome == unknown && r.Value != "" && seen[r.Value] {
			call.Return = math.MaxInt64
		} else if r.Outcome != ok {
			continue
		}
		histories[r.Key] = append(histories[r.Key], call)
	}
	for _, key := range slices.Sorted(maps.Keys(histories)) {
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
