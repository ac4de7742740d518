package finalise

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestCountTellsWhatAGrantCovers(t *testing.T) {
	type figures struct{ claimed, remote, toReview int }
	for name, c := range map[string]struct {
		channel string
		change  func(*command.Session)
		want    figures
	}{
		"at a branch":          {"branch", func(*command.Session) {}, figures{claimed: 1}},
		"on paper, attended":   {"paper", func(s *command.Session) { s.Attended = true }, figures{claimed: 1}},
		"in an app":            {"app", func(*command.Session) {}, figures{remote: 1, toReview: 1}},
		"in an app, attended":  {"app", func(s *command.Session) { s.Attended = true }, figures{claimed: 1, remote: 1}},
		"in an app, rejected":  {"app", func(s *command.Session) { s.Outcome = state.Rejected }, figures{remote: 1}},
		"a branch's link":      {"branch", func(s *command.Session) { s.Ticket = &command.Ticket{} }, figures{toReview: 1}},
		"a check of documents": {"app", func(s *command.Session) { s.Kind = state.KindDocument }, figures{}},
		"after the challenge": {"web", func(s *command.Session) {
			s.Ticket = &command.Ticket{}
			s.Presence = "challenge"
		}, figures{}},
	} {
		session := &command.Session{Kind: state.KindIdentity, Outcome: state.Approved, Consent: &command.Consent{Channel: c.channel}}
		c.change(session)
		var key api.KeyPreview
		var tenant api.TenantPreview
		count(session, nil, &key, &tenant)
		assert.Equal(t, c.want, figures{key.Claimed, key.Remote, tenant.ToReview}, name)
	}
}

func TestCountLeavesOutWhatPeopleHaveApproved(t *testing.T) {
	vote := &command.Step{Action: state.StepDecide, Outcome: state.Approved}
	for name, c := range map[string]struct {
		row  *command.Case
		want int
	}{
		"without a case":         {nil, 1},
		"after a retake":         {&command.Case{Steps: []*command.Step{{Action: state.StepRetake}}}, 1},
		"before a false alert":   {&command.Case{Steps: []*command.Step{{Action: state.StepReopen, Reason: state.StepReasonFinding}, vote}}, 1},
		"by a reviewer":          {&command.Case{Steps: []*command.Step{vote}}, 0},
		"on appeal":              {&command.Case{Steps: []*command.Step{{Action: state.StepReopen}, vote}}, 0},
		"with another's session": {&command.Case{Follows: "ses_1"}, 0},
	} {
		var tenant api.TenantPreview
		count(&command.Session{Kind: state.KindIdentity, Outcome: state.Approved}, c.row, &api.KeyPreview{}, &tenant)
		assert.Equal(t, c.want, tenant.Approved, "approved %s", name)
		assert.Equal(t, c.want, tenant.ToReview, "to review, if approved %s", name)
	}
}

func TestCountIncludesAnApprovalThatHasGotACase(t *testing.T) {
	doubted := &command.Case{Reasons: []string{state.ReasonDoubted}, Steps: []*command.Step{{Action: state.StepReopen}, {Action: state.StepDecide}}}
	for outcome, c := range map[string]*command.Case{state.InReview: {}, state.Rejected: doubted} {
		var key api.KeyPreview
		s := &command.Session{Kind: state.KindIdentity, Outcome: outcome, Attended: true, Past: &command.Past{Approved: true}}
		count(s, c, &key, &api.TenantPreview{})
		assert.Equal(t, 1, key.Claimed, "the claims of a session that is %s now", outcome)
	}
}

func TestTheChoicesOfAnyBankFitIntoAnEvent(t *testing.T) {
	own := &command.TenantChoices{Tenant: "ten_a", ScreensElsewhere: true, MayVouch: slices.Repeat([]string{"cli_a"}, 1000)}
	facts := choiceFacts(&command.Finalise{Tenants: []*command.TenantChoices{own}})
	assert.Len(t, facts, maxListedChoices+1)
	assert.Equal(t, "ten_a", facts["screens_elsewhere_000"])
	assert.Equal(t, "ten_a/cli_a", facts["may_vouch_001"])
	assert.Equal(t, "851", facts[factUnlisted])
}

func TestLosesHost(t *testing.T) {
	with := func(setting, value string) *membership.Setup {
		return &membership.Setup{Shared: map[string]string{setting: value}}
	}
	assert.True(t, losesHost(with("webhook-allow", ""), "webhook-allow", "core.bank.example"), "without networks")
	assert.False(t, losesHost(with("webhook-allow", "10.0.0.0/8"), "webhook-allow", "core.bank.example"), "with networks")
	assert.False(t, losesHost(with("provider-proxy", "id.example=http://proxy:3128"), providerAllow, "id.example"), "through a proxy")
}
