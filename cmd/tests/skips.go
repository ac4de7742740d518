package main

import (
	"regexp"
	"slices"
	"strings"
)

// noteSkip follows the events of a test or a subtest, and records why it is skipped, if it is.
func (r *reporter) noteSkip(p *packageRun, e event) {
	if !e.isResult() {
		if !strings.HasPrefix(e.Output, "=== ") {
			p.ownOutput[e.Test] += e.Output
		}
		return
	}

	output := p.ownOutput[e.Test]
	delete(p.ownOutput, e.Test)
	if e.Action != "skip" {
		return
	}

	reason := skipReason(output)
	if !runsElsewhere(reason) {
		r.notRun = append(r.notRun, e.Package+" "+e.Test+": "+reason)
	} else if !strings.Contains(e.Test, "/") {
		r.elsewhere++
	}
}

// hasSkippedPart reports whether a subtest of the event's test did not run. Go calls such a test passed.
func (r *reporter) hasSkippedPart(e event) bool {
	return slices.ContainsFunc(r.notRun, func(skip string) bool { return strings.HasPrefix(skip, e.Package+" "+e.Test+"/") })
}

// skipReason returns, as one line, the last message in a skipped test's output, which is that of t.Skip.
func skipReason(output string) string {
	output, _, _ = strings.Cut(output, "--- SKIP: ")
	messages := regexp.MustCompile(`(?m)^ {4}\S+\.go:\d+: ?`).Split(output, -1)
	words := strings.Fields(messages[len(messages)-1])
	if len(words) == 0 {
		return "it gives no reason"
	}
	return strings.Join(words, " ")
}

// runsElsewhere reports whether a test was skipped only because another run has it, as store/testtier words that.
func runsElsewhere(reason string) bool {
	return strings.HasPrefix(reason, "left to ")
}
