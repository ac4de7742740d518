package membership

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Setup is how a node is protected and watched, for the seal policy and the go-live check.
type Setup struct {
	Slots         []keys.SlotKind `json:"slots"`
	HSM           bool            `json:"hsm,omitempty"`             // it has the settings of one
	KeyBesideData bool            `json:"key_beside_data,omitempty"` // a key file is on the data's file system
	SelfSigned    bool            `json:"self_signed,omitempty"`
	Specimens     bool            `json:"specimens,omitempty"` // it accepts them, or is a demo
	Starter       bool            `json:"starter,omitempty"`   // it decides with the starter pack
	Scraped       time.Time       `json:"scraped,omitzero"`    // when a monitor last read its metrics
	Shared        SharedSettings  `json:"shared,omitempty"`    // 0.7.0 does not send it
}

// Has reports whether the node has a slot of a kind. s may be nil.
func (s *Setup) Has(kind keys.SlotKind) bool { return s != nil && slices.Contains(s.Slots, kind) }

// TenantKey is a tenant's secret as its key in the HSM has encrypted it.
type TenantKey struct {
	Tenant string `json:"tenant"`
	Label  string `json:"label"`
	Secret []byte `json:"secret"`
}

// RequireHSM sets the seal policy. The nodes then replace their key files with HSM slots by themselves.
func (s *Service) RequireHSM(ctx context.Context, c access.Caller, required bool) error {
	if err := s.Raft.Read(ctx); err != nil {
		return err
	}
	if required {
		if err := s.checkAllHaveHSM(ctx); err != nil {
			return err
		}
	}
	e := proposal.Event(c, audit.SealPolicy, "cluster", s.Cluster)
	e.Facts = map[string]string{"require_hsm": strconv.FormatBool(required)}
	_, err := s.Propose(ctx, withoutTenant(c), command.Type_SET_SEAL_POLICY, &command.SealPolicy{RequireHsm: required}, nil, e)
	return err
}

func (s *Service) checkAllHaveHSM(ctx context.Context) error {
	s.pollPeers(ctx) // the administrator may have changed a node a moment ago
	o, err := s.Overview()
	if err != nil {
		return err
	}
	for _, m := range o.Members {
		switch setup := m.Report.Setup; {
		case !m.Up || setup == nil:
			return problem.New(problem.ClusterState, "%s does not answer", m.Label()).WithAdvice("start or remove it, and try again")
		case !setup.HSM:
			return problem.New(problem.ClusterState, "%s has no HSM", m.Label()).
				WithAdvice("set hsm-library, hsm-token and hsm-pin-file there, and restart it")
		case setup.Has(keys.File) && !s.Keys.Status().HasClusterSlot():
			return problem.New(problem.ClusterState, "%s would lose its key file, and only the HSM could unseal it", m.Label()).
				WithAdvice("first run 'gatehouse seal add shamir --cluster --threshold 2 --shares 3'")
		}
	}
	return nil
}

// checkSealPolicy refuses a node that would weaken the seal, or could not serve a protected tenant. It returns the tenants'
// keys that the node must try before it asks again. A tenant that is locked here is left out, so that it blocks no join.
func (s *Service) checkSealPolicy(a *JoinRequest) (untried []TenantKey, err error) {
	err = s.view(func(v *state.View) error {
		required, err := v.RequiresHSM()
		if err != nil {
			return err
		}
		tenants, err := v.Tenants()
		for _, t := range tenants {
			if t.HsmKey != nil && !s.Keys.TenantLocked(t.Id, t.Key) && !a.KeysTried {
				untried = append(untried, TenantKey{t.Id, t.HsmKey.Label, t.HsmKey.Secret})
			}
		}
		why := "the cluster requires an HSM"
		if !required && len(untried) > 0 {
			why = fmt.Sprintf("tenant %s has a key in the HSM", untried[0].Tenant)
		}
		if err == nil && a.Needs == 0 && (required || len(untried) > 0) {
			return problem.New(problem.ClusterState, "%s: join with --hsm-library, --hsm-token and --hsm-pin-file; the invitation is still valid", why)
		}
		return err
	})
	return untried, err
}

// NeedsHSM reports whether a node can join only with an HSM.
func (s *Service) NeedsHSM() bool {
	_, err := s.checkSealPolicy(&JoinRequest{Commands: command.Version})
	return err != nil
}
