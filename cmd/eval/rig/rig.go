// Package rig is what measurements run on: the options, the meters of time, memory and disk, the engine with its
// sample pictures, a node of the built program, and the other programs that Gatehouse is compared with.
package rig

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"gatehouse/cmd/eval/figure"
)

// Options holds the flags of all commands. 'go run ./cmd/eval help' says what each command makes of them.
type Options struct {
	Data     string // the folder of the evaluation data
	Program  string // the built gatehouse, as an absolute path
	Release  string // an earlier release's program, or ""
	Failures string // a folder for the pictures and results of wrong decisions; "" keeps none
	Only     string // one part of the command; "": all

	Rows     int // the size of the run; 0: the command's usual one
	Sessions int
	Seed     uint64
	Duration time.Duration
	Rate     float64 // verifications a minute; 0: derived from the node's capacity

	Quick, Long, Fresh, Verbose, Native, Keep bool
}

// LacksProgram reports whether the built program is missing. It then skips the open figures, and those of parts.
func (o Options) LacksProgram(r *figure.Report, parts ...figure.Part) bool {
	if _, err := os.Stat(o.Program); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	fmt.Fprintf(r.Out, "%s is not there: build it with make, or name it with --binary.\n\n", o.Program)
	r.Skip("no-binary", parts...)
	return true
}

// IfQuick returns quick in a quick run, and whole otherwise.
func (o Options) IfQuick(quick, whole int) int {
	if o.Quick {
		return quick
	}
	return whole
}
