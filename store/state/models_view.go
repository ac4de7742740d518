package state

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// sinceModels is the version from which the state says which model packs the cluster uses.
const sinceModels = 5

// Stages of a model migration. In every stage, new faces get a template from both packs.
const (
	StageImported = "imported" // the next pack recomputes the stored faces
	StageShadow   = "shadow"   // it also repeats verifications, and decides none
	StageCanary   = "canary"   // it decides a share of the sessions
	StagePromoted = "promoted" // it is active, and the previous pack is kept until it is retired
)

// Models returns the cluster's model packs. Active is nil in an upgraded cluster that has never imported a pack:
// its nodes use the recognisers of the earlier release.
func (v *View) Models() (*command.Models, error) {
	m, err := LoadModels(v)
	if err != nil || m.Other == nil {
		return m, err
	}
	return m, showProposals(v, m, "", anyObject, ProposedCanary, ProposedModelPromotion)
}

// LoadModels returns the Models row, without a legacy proposal that has lapsed.
func LoadModels(r db.Reader) (*command.Models, error) {
	m, err := db.Load[command.Models](r, table.Meta, table.MetaModels)
	if errors.Is(err, ErrNotFound) {
		return &command.Models{}, nil
	}
	if err != nil || m.Proposal == nil {
		return m, err
	}
	lapsed, err := hasAdministratorLeft(r, m.Proposal.Tenant, m.Proposal.By)
	if lapsed {
		m.Proposal = nil
	}
	return m, err
}
