package kyc

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/api"
)

func TestRevokedApprovalIsExplained(t *testing.T) {
	for state, want := range map[api.SessionState]string{
		"approved": "\nDecision: APPROVED\n",
		"review":   "\nEarlier decision: APPROVED\n  no longer in force",
		"rejected": "\nEarlier decision: APPROVED\n  no longer in force",
	} {
		if got := describeSession(&api.Session{State: state, Decision: &api.Decision{Outcome: "approved"}}); !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}

func TestOperatorIsToldNoDecider(t *testing.T) {
	for score, want := range map[*float64]bool{nil: false, new(90.0): true} {
		got := describeSession(&api.Session{Decision: &api.Decision{Score: score}, Review: &api.Review{DecidedBy: "usr_1"}})
		assert.Equal(t, want, strings.Contains(got, "usr_1"), "whether describeSession contains usr_1: %v", got)
	}
}

func TestJudgedHitIsNoAlert(t *testing.T) {
	for judged, want := range map[api.Judgement]bool{"": true, api.JudgementSame: true, api.JudgementOther: false} {
		got := describeScreening(&api.Screening{Lists: []api.ScreeningSource{{List: "un"}}, Hits: []api.ScreeningHit{{Alert: true, Judgement: &judged}}})
		if strings.Contains(got, "ALERT") != want {
			t.Errorf("judged %q:\n%s", judged, got)
		}
	}
}

func TestScreeningShowsGroups(t *testing.T) {
	one, other := "g1", "g2"
	got := describeScreening(&api.Screening{Lists: []api.ScreeningSource{{List: "un"}},
		Hits: []api.ScreeningHit{{List: "un", Entry: "1", Group: &one}, {List: "un", Entry: "2", Group: &other}, {List: "eu", Entry: "3", Group: &one}}})
	assert.Contains(t, got, "g1 (the same party as eu 3)\n")
	assert.NotContains(t, got, "g2")
}

func TestCaseSaysWhoDecidesAndWhy(t *testing.T) {
	c := &api.Case{State: api.CaseStateOpen, People: 2, Voted: new(true), Steps: []api.CaseStep{{Outcome: new(api.CaseOutcomeApproved)}},
		EarlierMatches: &[]api.EarlierMatch{{Subject: "sub_1", Text: "A true sanctions match."}}}
	if got := describeCase(c); !strings.Contains(got, "one has voted") || !strings.Contains(got, "sanctions match. See: gatehouse subject screening sub_1") {
		t.Errorf("after one vote: %s", got)
	}
	c.Steps = append(c.Steps, api.CaseStep{Outcome: new(api.CaseOutcomeRejected)})
	if got := describeCase(c); !strings.Contains(got, "a third person decides") {
		t.Errorf("after a tie: %s", got)
	}
}

func TestScoreIsShownOnlyIfItDecided(t *testing.T) {
	band, copied := api.Reason{Rule: "otherwise"}, api.Reason{Rule: "selfie.not_document.failed"}
	for name, c := range map[string]struct {
		decision api.Decision
		want     string
	}{
		"approved":               {api.Decision{Outcome: "approved", Score: new(97.2)}, "APPROVED, score 97"},
		"just below the band":    {api.Decision{Outcome: "review", Score: new(84.9), Reasons: []api.Reason{band}}, "REVIEW, score 84"},
		"copied portrait":        {api.Decision{Outcome: "review", Score: new(100.0), Reasons: []api.Reason{copied}}, "REVIEW"},
		"a rule before the band": {api.Decision{Outcome: "rejected", Score: new(80.0), Reasons: []api.Reason{copied, band}}, "REJECTED"},
		"reasons withheld":       {api.Decision{Outcome: "review", Score: new(98.0)}, "REVIEW"},
		"nothing measured":       {api.Decision{Outcome: "review", Reasons: []api.Reason{band}}, "REVIEW"},
	} {
		got := describeSession(&api.Session{State: api.SessionState(c.decision.Outcome), Decision: &c.decision})
		assert.Contains(t, got, "\nDecision: "+c.want+"\n", name)
	}
}
