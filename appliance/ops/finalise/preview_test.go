package finalise

import (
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
		count(session, &key, &tenant)
		assert.Equal(t, c.want, figures{key.Claimed, key.Remote, tenant.ToReview}, name)
	}
}

func TestLosesHost(t *testing.T) {
	with := func(setting, value string) *membership.Setup {
		return &membership.Setup{Shared: map[string]string{setting: value}}
	}
	assert.True(t, losesHost(with("webhook-allow", ""), "webhook-allow", "core.bank.example"), "without networks")
	assert.False(t, losesHost(with("webhook-allow", "10.0.0.0/8"), "webhook-allow", "core.bank.example"), "with networks")
	assert.False(t, losesHost(with("provider-proxy", "id.example=http://proxy:3128"), providerAllow, "id.example"), "through a proxy")
}
