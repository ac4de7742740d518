package verification

import (
	"context"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// HasFinding verifies a session that is not submitted, as far as its pictures allow, and reports whether it must be decided. It asks
// no connector, and writes nothing.
func (p *Pipeline) HasFinding(ctx context.Context, row *command.Session) (bool, error) {
	test, err := p.store.TestKind(row.Tenant)
	if err != nil {
		return false, err
	}
	set, err := p.models.Current()
	if err != nil {
		return false, err
	}
	v := &verification{
		caller:     access.Caller{Tenant: row.Tenant, Test: test},
		session:    row,
		pack:       set.Active,
		other:      set.Other,
		reusesMemo: true,
	}

	defer func() { p.store.Memory.Release(v.reserved) }()
	if err := p.load(ctx, v); err != nil {
		return false, err
	}
	err = p.measureReadable(ctx, v)
	if _, isUnusable := errors.AsType[*measurement.InputError](err); isUnusable || hasLostFace(err) { // no later attempt could read more
		return false, nil
	}
	if err != nil {
		return false, err
	}
	v.measured.SkipCounterfactual()
	if err := p.decide(ctx, v); err != nil {
		return false, err
	}
	return v.hasFinding(), nil
}

// hasFinding reports whether the decided verification has found something that a retake, or the session's end, would drop.
func (v *verification) hasFinding() bool {
	isFalseWallet := v.result.Document.IsPID() && v.result.Document.UsableIdentity() == nil
	return isFalseWallet || standing.HasFinding(v.session, v.result, v.setAside)
}

// isPartial reports whether a picture is missing or cannot be decoded.
func (v *verification) isPartial() bool { return v.evidence != nil && v.evidence.Partial }

// measureReadable measures the evidence. If a picture cannot be decoded, it notes that and goes on without it, so that the picture
// cannot keep a document from being screened.
func (p *Pipeline) measureReadable(ctx context.Context, v *verification) error {
	for {
		err := p.measureAll(ctx, v)
		wrong, ok := errors.AsType[*measurement.InputError](err)
		if !ok {
			return err
		}
		if v.unusable == nil {
			v.unusable = wrong
		}
		if !state.MayHoldFinding(v.session) || !v.evidence.LeaveOut(wrong.Input) {
			return v.unusable
		}
	}
}
