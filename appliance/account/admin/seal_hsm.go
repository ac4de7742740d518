package admin

import (
	"context"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
)

// HSMMethod returns the method for a slot in the node's HSM, for an operator's request. An empty label asks for a
// managed key. The token is a setting of the node, because a library named by a caller would be code to run.
func (s *Service) HSMMethod(label string) (keys.Method, error) {
	if s.HSM == nil {
		return nil, problem.New(problem.ClusterState, "this node has no HSM").
			WithAdvice("set hsm-library, hsm-token and hsm-pin-file in its configuration, and restart it")
	}
	if label != "" && hsm.CheckLabel(label) != nil {
		return nil, problem.New(problem.BadValue, "%v", hsm.ErrLabel).WithField("hsm_key")
	}
	if err := s.State.View(func(v *state.View) error { return refuseTenantKey(v, label) }); err != nil {
		return nil, err
	}
	s.HSM.Retry()
	return keys.HSMKey{Token: s.HSM, Label: label}, nil
}

// refuseTenantKey keeps a tenant's key out of the seal, because withdrawing it must lock that tenant only.
func refuseTenantKey(v *state.View, label string) error {
	tenant, err := v.TenantOfHSMKey(label)
	if tenant != "" {
		return problem.New(problem.BadValue, "this key in the HSM protects the tenant %s", tenant).WithField("hsm_key").
			WithAdvice("give the seal a key of its own")
	}
	return err
}

// AutoUnseal unseals the node with its HSM on the node's own behalf, unless an operator has sealed it.
func (s *Service) AutoUnseal(ctx context.Context) error {
	// The HSM is asked outside the lock first, so that one that hangs does not keep people from unsealing. If it
	// answers, another slot may open although one does not.
	if err := s.Keys.VerifyHSMSlots(ctx, s.HSM); errors.Is(err, hsm.ErrUnavailable) || errors.Is(err, hsm.ErrPINBlocked) {
		return err
	}
	s.seal.Lock()
	defer s.seal.Unlock()
	if seal := s.Keys.Status(); seal.Manual || !seal.Sealed {
		return nil
	}
	if err := s.Keys.Unseal(ctx, keys.HSMKey{Token: s.HSM}); err != nil {
		return err
	}
	return s.finishUnseal(ctx, access.Caller{}, map[string]string{"kind": string(keys.HSM)})
}

// refuseIfHSMRequired returns a problem that begins with what, if the cluster requires an HSM.
func (s *Service) refuseIfHSMRequired(what string) error {
	required, err := state.Read(s.State, (*state.View).RequiresHSM)
	if required {
		return problem.New(problem.ClusterState, "%s, because the cluster requires an HSM", what).WithAdvice("see 'gatehouse help seal policy'")
	}
	return err
}

// EnforceSealPolicy gives an unsealed node an HSM slot and removes its key files, on the node's own behalf. The key files
// stay until the HSM has proved that it opens its slot, and shares can stand in for it.
func (s *Service) EnforceSealPolicy(ctx context.Context) error {
	seal := s.Keys.Status()
	if !seal.Has(keys.HSM) {
		m := keys.HSMKey{Token: s.HSM}
		if err := m.Check(ctx); err != nil {
			return err
		}
		if _, _, err := s.AddSlot(ctx, access.Caller{}, m); err != nil {
			return err
		}
	}
	for _, slot := range seal.Slots {
		if slot.Kind != keys.File {
			continue
		}
		if !seal.HasClusterSlot() {
			return errors.New("the cluster requires an HSM, but this node keeps its key file until there are shares: run 'gatehouse seal add shamir --cluster'")
		}
		if err := s.Keys.VerifyHSMSlots(ctx, s.HSM); err != nil {
			return err
		}
		if err := s.RemoveSlot(ctx, access.Caller{}, slot.ID); err != nil {
			return err
		}
	}
	return nil
}

// ResetHSMLogins clears the cluster's count of failed HSM logins.
func (s *Service) ResetHSMLogins(ctx context.Context, c access.Caller) error {
	e := proposal.Event(c, audit.SealHSMReset, "node", s.Node)
	c.Tenant = ""
	if _, err := s.Propose(ctx, c, command.Type_RESET_LOGINS, &command.ResetLogins{}, nil, e); err != nil {
		return err
	}
	if s.HSM != nil {
		s.HSM.Retry()
	}
	return nil
}

// hsmProblem converts an error of the HSM to a problem, or returns nil. Those errors already say what to do.
func hsmProblem(err error) *problem.Problem {
	kind := problem.WrongSecret
	switch {
	case errors.Is(err, keys.ErrManagedLabel):
		return problem.New(problem.BadValue, "%v", err).WithField("hsm_key")
	case errors.Is(err, hsm.ErrUnavailable), errors.Is(err, keys.ErrHSMResult), errors.Is(err, hsm.ErrPINBlocked), errors.Is(err, keys.ErrOtherToken):
		kind = problem.ClusterState // after a 503, clients would try another node
	case !errors.Is(err, hsm.ErrKeyGone) && !errors.Is(err, hsm.ErrWrongPIN):
		return nil
	}
	return problem.New(kind, "%v", err).WithAdvice("correct that, then try again")
}
