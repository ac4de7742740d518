// Command tests serves 'make test' and 'make test-full'.
//
//	go test -json ... | tests report FILE   show progress and failures, keep the events in FILE, and count the tests
//	go test -exec 'tests meter FILE' ...    append the CPU time of each test to FILE
//	tests times FILE                        print the costliest packages and tests in that file
//	go test -exec 'tests full' ...          run only what -short leaves out, and the race detector does not make up for
//	go test -exec 'tests sweeps' ...        run only the tests that CI samples
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		if !errors.Is(err, errFailed) { // The report has said so in its last line.
			fmt.Fprintln(os.Stderr, "tests:", err)
		}
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) == 2 && args[0] == "report":
		f, err := os.Create(args[1])
		if err != nil {
			return err
		}
		return errors.Join(report(os.Stdout, io.TeeReader(os.Stdin, f), time.Tick(progressEvery)), f.Close())
	case len(args) == 2 && args[0] == "times":
		f, err := os.Open(args[1])
		if err != nil {
			return err
		}
		defer f.Close()
		root, err := os.Getwd()
		if err != nil {
			return err
		}
		return printTimes(os.Stdout, f, root)
	case len(args) >= 3 && args[0] == "meter":
		return meter(args[1], args[2:])
	case len(args) >= 2 && args[0] == "full":
		return runSelected(args[1:], fullTierTests)
	case len(args) >= 2 && args[0] == "sweeps":
		return runSelected(args[1:], sweepTests)
	}
	return errors.New("usage: tests report FILE | meter FILE BINARY [FLAG ...] | times FILE | full BINARY [FLAG ...] | sweeps BINARY [FLAG ...]")
}
