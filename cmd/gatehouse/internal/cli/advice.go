package cli

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/client"
)

// quotedCommand matches a command that a message recommends.
var quotedCommand = regexp.MustCompile(`'gatehouse [^']+'`)

// ErrorText returns the text of err for a person at the command line. A node words its advice
// for programs that call the API, and adds it even if the detail has already given it.
func ErrorText(err error) string {
	var p *client.Problem
	if !errors.As(err, &p) {
		return err.Error()
	}
	shown := *p
	if shown.Next = commandLineAdvice(p); repeatsAdvice(p.Detail, shown.Next) {
		shown.Next = ""
	}
	text := strings.Replace(err.Error(), p.Error(), shown.Error(), 1)
	if p.Type == "urn:gatehouse:problem:sealed" {
		return manual.Cite(text, "docs/runbook.md#a-node-is-sealed")
	}
	return text
}

// UpgradeAdvice is for a request that the node does not know.
const UpgradeAdvice = "the node may run an older release than this program: upgrade all nodes ('gatehouse help upgrade'), " +
	"then run 'gatehouse cluster finalise'"

// ownAdvice returns the advice that replaces the node's, in text and in JSON, or "".
func ownAdvice(p *client.Problem) string {
	switch p.Type {
	case problemUnauthorized:
		return credentialAdvice
	case "urn:gatehouse:problem:no-such-route":
		return UpgradeAdvice
	}
	return ""
}

// commandLineAdvice rewords the node's advice for the command line. It returns "" if the advice only refers
// to the API specification.
func commandLineAdvice(p *client.Problem) string {
	if advice := ownAdvice(p); advice != "" {
		return advice
	}
	retry := "try again later"
	if p.RetryAfter > 0 {
		retry = "try again in " + p.RetryAfter.String()
	}
	advice := strings.NewReplacer(
		"retry after the time in Retry-After", retry,
		"/readyz shows", "'gatehouse status' shows",
		"GET /v1/cases", "'gatehouse case list'",
		"GET /v1/sessions/{session}?wait=30s", "'gatehouse session get SESSION --wait 30s'",
		"CSV file as /v1/openapi.yaml", "CSV file as 'gatehouse help lists import'",
	).Replace(p.Next)
	if strings.Contains(advice, "/v1/openapi.yaml") {
		return ""
	}
	return advice
}

// repeatsAdvice reports whether detail already gives the advice: in the same words, as its last clause, or by
// naming the same command.
func repeatsAdvice(detail, advice string) bool {
	last := strings.LastIndex(strings.ReplaceAll(detail, "; ", ": "), ": ")
	if clause := detail[last+1:]; last >= 0 && len(strings.Fields(clause)) > 2 && strings.Contains(advice, strings.TrimSpace(clause)) {
		return true
	}
	return strings.Contains(detail, advice) ||
		slices.ContainsFunc(quotedCommand.FindAllString(advice, -1), func(command string) bool { return strings.Contains(detail, command) })
}
