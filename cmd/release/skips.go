package main

import (
	"regexp"
	"slices"
	"strings"
)

// skip is a check that a target has left out, although the target succeeded.
type skip struct {
	Check  string
	Reason string
}

// findSkips returns the skips in a target's log. Tests, lints and trials print "NOT RUN: CHECK: REASON", and measurements end a
// figure's line with "skipped:REASON".
func findSkips(log string) []skip {
	var skips []skip
	for _, pattern := range []string{`(?m)^NOT RUN: (.+?): (.*)$`, `(?m)^(figure \S+) .* skipped:(.*)$`} {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(log, -1) {
			found := skip{Check: match[1], Reason: match[2]}
			if !slices.Contains(skips, found) {
				skips = append(skips, found)
			}
		}
	}
	return skips
}

// stopsRelease reports whether the check lacks something that any build machine can be given.
func (s skip) stopsRelease() bool {
	return !strings.HasPrefix(s.Reason, "needs the internet") && !strings.HasPrefix(s.Reason, "needs hardware")
}
