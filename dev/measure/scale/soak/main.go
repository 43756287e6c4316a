// SPDX-License-Identifier: Apache-2.0

// Command soak has the Go clients of dev/test/soak, and the checker of the history that all clients write.
//
//	soak clients HISTORY SEED PACE PASSWORD CA IDENTITY ENDPOINT...     runs until its standard input ends
//	soak check HISTORY                                                  exits with 1 if a rule is violated
//
// PACE multiplies the pauses. PASSWORD is empty without authentication, and the files CA and IDENTITY are empty without TLS.
package main

import (
	"log"
	"os"
	"strconv"
)

// The keys and the total balance are shared with the Java clients.
const (
	root      = "/soak/"
	registers = root + "register/"
	bank      = root + "bank/"
	accounts  = 5
	total     = 1000
)

// The outcomes of a call. A failed write has certainly changed nothing.
const (
	ok      = "ok"
	failed  = "failed"
	unknown = "unknown"
)

// record is one line of the history: a call with its outcome, one revision that a watch has delivered, or a fault.
type record struct {
	Client   string   `json:"client"`
	Kind     string   `json:"kind"`
	Start    int64    `json:"start"` // nanoseconds of CLOCK_MONOTONIC, which all processes share
	End      int64    `json:"end"`
	Outcome  string   `json:"outcome"`
	Error    string   `json:"error,omitempty"`
	Key      string   `json:"key,omitempty"`
	Value    string   `json:"value,omitempty"` // the written value without its padding; no two writes have the same one
	Expected string   `json:"expected,omitempty"`
	Seen     string   `json:"seen,omitempty"` // the value that a get or a compare-and-swap has found
	Revision int64    `json:"revision,omitempty"`
	Number   int64    `json:"number,omitempty"` // a sum of balances, a fencing token, or a TTL in seconds
	Events   []string `json:"events,omitempty"` // KEY=VALUE, or KEY for a deletion
}

func main() {
	switch arguments := os.Args[1:]; {
	case len(arguments) > 7 && arguments[0] == "clients":
		seed := must(strconv.ParseUint(arguments[2], 10, 64))
		runClients(arguments[1], seed, must(strconv.Atoi(arguments[3])), arguments[4], arguments[5], arguments[6], arguments[7:])
	case len(arguments) == 2 && arguments[0] == "check":
		if !check(arguments[1]) {
			os.Exit(1)
		}
	default:
		log.Fatal("use dev/test/soak to run this program")
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
