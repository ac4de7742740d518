package policy

import (
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// EncodeTriage converts the rules' triage to the form that the state stores.
func EncodeTriage(t ruleset.Triage) *command.Triage {
	queue := state.QueueReview
	if t.Escalate {
		queue = state.QueueCompliance
	}
	return &command.Triage{Priority: uint32(t.Priority), WithinNs: int64(t.Within), Second: t.Second, Desk: queue}
}

// HitTriage returns a tenant's triage for screening alerts with a reason code.
func (m *Manager) HitTriage(tenant, reason string) (*command.Triage, error) {
	p, err := m.loadDocuments(tenant)
	if err != nil {
		return nil, err
	}
	return EncodeTriage(p.rules.Triage(ruleset.Reason{Code: reason, Escalate: true})), nil
}
