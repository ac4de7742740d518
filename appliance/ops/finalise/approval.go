package finalise

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// ProposalLife is how long the second administrator has. We chose it to span a change of shifts.
	ProposalLife = 24 * time.Hour
	// maxProposals is more than the administrators propose in that time, unless a script repeats the call.
	maxProposals = 100
)

// requireApproval returns the facts for the audit log if another administrator has proposed p. Otherwise it records the
// caller's proposal, and returns problem AwaitsApproval. The only administrator of a trial acts alone.
func (s *Service) requireApproval(ctx context.Context, c access.Caller, p *command.Finalise) (map[string]string, error) {
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(p)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(encoded)
	name := fmt.Sprintf("%s%x", ProposalPrefix, sum[:16])
	facts := map[string]string{"mode": "live", "proposal": name}
	if p.Trial {
		facts["mode"] = "trial"
	}
	if hasTwo, err := state.Read(s.State, (*state.View).HasTwoPlatformAdmins); err != nil || !hasTwo {
		return facts, err
	}

	query := auditlog.Query{Action: string(audit.ConfigPropose), Object: name, After: s.Now().Add(-ProposalLife), Limit: maxProposals}
	proposals, err := s.AuditLog.Newest(ctx, audit.System, query)
	if err != nil {
		return nil, err
	}
	var refusal state.Refusal
	for _, proposed := range proposals {
		if proposed.Actor.ID == c.Client {
			continue
		}
		if refusal, err = s.checkApprover(c, proposed.Actor.ID); err != nil {
			return nil, err
		}
		if refusal == "" {
			facts["proposed_by"] = proposed.Actor.ID
			return facts, nil
		}
	}

	e := proposal.Event(c, audit.ConfigPropose, "upgrade", name)
	e.Facts = choiceFacts(p)
	maps.Copy(e.Facts, facts)
	c.Tenant = ""
	if err := s.Record(ctx, c, e); err != nil {
		return nil, err
	}
	awaiting := problem.New(problem.AwaitsApproval, "nothing has changed yet: a second administrator must finalise with the same choices")
	awaiting.Proposal = name
	if refusal != "" && refusal != state.NoClient {
		awaiting.Detail += "; you cannot approve the earlier proposal, because your credential and its proposer's count as one person for now"
	}
	return nil, awaiting.WithAdvice(fmt.Sprintf("ask a colleague to run the same command within %.0f hours", ProposalLife.Hours()))
}

// checkApprover returns why the caller and a proposer do not count as two administrators, or "".
func (s *Service) checkApprover(c access.Caller, proposer string) (state.Refusal, error) {
	return state.Read(s.State, func(v *state.View) (state.Refusal, error) {
		first, err := v.Client(c.Tenant, proposer)
		if errors.Is(err, state.ErrNotFound) || first.GetRevokedNs() != 0 {
			return state.NoClient, nil
		}
		if err != nil {
			return "", err
		}
		second, err := v.Client(c.Tenant, c.Client)
		if err != nil {
			return "", err
		}

		all, err := v.Clients(c.Tenant, "", math.MaxInt)
		all = slices.DeleteFunc(all, func(other *command.Client) bool { return !slices.Contains(other.Roles, state.PlatformAdmin) })
		if err != nil || len(all) == 2 { // as in a new cluster, the first two need not wait, although one has created the other
			return "", err
		}
		return v.CheckFourEyes(first, second, s.Now().UnixNano())
	})
}
