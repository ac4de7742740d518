package session

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Whichever suspicions sent a session to review, an operator sees the same decision.
func TestSuspicionsLookAlike(t *testing.T) {
	reason := func(signal, outcome string, class ruleset.Class) records.Reason {
		return records.Reason{Rule: signal + ".failed", Signal: signal, Outcome: outcome, Class: class, Text: signal}
	}
	century, hit := reason(ruleset.Century, state.InReview, ruleset.NeedsReview), reason(ruleset.NoHit, state.InReview, ruleset.NeedsReview)
	want := &records.Decision{Outcome: state.InReview, Signals: []engine.Signal{{Name: ruleset.Century}},
		Reasons: []records.Reason{century}}
	for name, reasons := range map[string][]records.Reason{
		"none":                {century},
		"unknown signal":      {century, reason("of.a_later_release", state.InReview, ruleset.NeedsReview)},
		"printed text":        {reason(ruleset.Print, state.InReview, ruleset.NeedsReview), century},
		"liveness":            {century, reason(ruleset.Liveness, state.InReview, ruleset.Retake)},
		"two suspicions":      {century, reason(ruleset.Unique, state.InReview, ruleset.NeedsReview), hit},
		"rejected but listed": {reason(ruleset.PossibleFace, state.Rejected, ruleset.Reject), century, hit},
		"rule on the score":   {century, reason("", state.InReview, ruleset.NeedsReview)},
	} {
		score := 68.0
		x := redact(access.Caller{Roles: []access.Role{access.Operator}}, &Session{Session: &command.Session{State: state.InReview},
			Decision: &records.Decision{Outcome: state.InReview, Score: &score, Reasons: reasons,
				Signals: []engine.Signal{{Name: ruleset.Match}, {Name: ruleset.Century}}}})
		if !reflect.DeepEqual(x.Decision, want) || len(x.Reasons) != len(want.Reasons) {
			t.Errorf("%s: %+v with codes %q", name, x.Decision, x.Reasons)
		}
	}
}

// A revoked approval looks like any other review to an operator, before and after the reviewers' decision.
func TestRevokedApprovalLooksLikeAReview(t *testing.T) {
	for _, now := range []string{state.InReview, state.Approved, state.Rejected} {
		seen := func(d records.Decision) *records.Decision {
			d.Score, d.Signals = new(90.0), []engine.Signal{{Name: ruleset.Match}}
			x := &Session{Session: &command.Session{State: now, Reasons: []string{ruleset.HitReason}}, Decision: &d}
			if now != state.InReview {
				x.Votes = []*command.Step{{Outcome: now}}
			}
			explainLaterHit(x)
			return redact(access.Caller{Roles: []access.Role{access.Operator}}, x).Decision
		}
		revoked, other := seen(records.Decision{Outcome: state.Approved}), seen(records.Decision{Outcome: state.InReview,
			Reasons: []records.Reason{{Signal: ruleset.Unique, Outcome: state.InReview, Class: ruleset.NeedsReview}}})
		if !reflect.DeepEqual(revoked, other) {
			t.Errorf("%s: %+v, want %+v", now, revoked, other)
		}
	}
}

func TestRedactVotes(t *testing.T) {
	for _, c := range []struct{ outcome, reason, want string }{
		{state.Rejected, "blocklisted", "not_established"},
		{state.Rejected, "other_person", "not_established"},
		{state.Rejected, "of_a_later_release", "not_established"},
		{state.Rejected, "withdrawn", "withdrawn"},
		{state.Approved, "not_listed", "same_person"},
		{state.Approved, "other_on_file", "same_person"},
	} {
		votes := []*command.Step{{Reason: "first"}, {Outcome: c.outcome, Reason: c.reason}}
		got := redactVotes(votes)
		require.Len(t, got, 1, "votes that are shown")
		assert.Equal(t, c.want, got[0].Reason, "reason shown for %s", c.reason)
		assert.Equal(t, c.reason, votes[1].Reason, "the stored reason")
	}
}

func TestOperatorSeesNoScreeningOrConnector(t *testing.T) {
	const connector = ruleset.ConnectorPrefix + "credit"
	x := redact(access.Caller{Roles: []access.Role{access.Operator}}, &Session{
		Session: &command.Session{State: state.Approved, Reasons: []string{ruleset.PEPReason, "bank.pep", "connector.failed", ruleset.HitReason}},
		Votes:   []*command.Step{{Reason: state.ReasonMatchAccepted}, {Outcome: state.Approved, Reason: state.ReasonMatchAccepted}},
		Decision: &records.Decision{Outcome: state.InReview,
			Reasons: []records.Reason{{Signal: ruleset.NoHit, Text: "listed (a politically exposed person)"}, {Rule: "bank.pep", Signal: ruleset.PEP},
				{Signal: connector}, {Rule: records.HeldRule, Signal: ruleset.NoHit}},
			Signals: []engine.Signal{{Name: ruleset.Match}, {Name: ruleset.NoHit}, {Name: ruleset.PEP}, {Name: ruleset.Sanctions}, {Name: connector}}}})
	want := &records.Decision{
		Outcome: state.InReview,
		Signals: []engine.Signal{},
		Reasons: []records.Reason{{Rule: withheld, Outcome: state.InReview, Class: ruleset.NeedsReview, Text: "reviewers can see why"}},
	}
	if !reflect.DeepEqual(x.Decision, want) || x.Reasons[0] != withheld || len(x.Votes) != 1 || x.Votes[0].Reason != "same_person" {
		t.Errorf("%+v with codes %q and votes %v", x.Decision, x.Reasons, x.Votes)
	}
}
