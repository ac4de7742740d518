package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Emergency asks for an administrator's credential without one. It has either Shares or Secret.
type Emergency struct {
	Tenant string   `json:"tenant"` // empty: the tenant that runs the cluster
	Name   string   `json:"name"`
	Shares []string `json:"shares"`
	Secret string   `json:"secret"` // the recovery secret of a backup
	// Finalise allows an upgrade to be finalised, which otherwise needs the lost credential.
	Finalise bool `json:"finalise"`
}

// IssueEmergency creates an administrator's API key for somebody who is root on this server, which the caller must have
// checked. The shares also unseal the node.
func (s *Service) IssueEmergency(ctx context.Context, in Emergency) (*api.Enrolled, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	tenant, roles, err := s.findEmergencyTenant(in.Tenant)
	if err != nil {
		return nil, err
	}
	client, key, err := s.newClient(tenant, in.Name, roles, "")
	if err != nil {
		return nil, err
	}
	facts := map[string]string{"tenant": tenant, "node": s.Node, "proof": "shares"}
	if in.Secret != "" {
		facts["proof"] = "recovery_secret"
		client.EmergencySecretNs, err = s.checkRecoverySecret(tenant, in.Secret)
	} else {
		client.EmergencySecretNs, err = s.checkShares(in.Shares)
	}
	if err != nil {
		return nil, cmp.Or(s.recordSystemEvent(ctx, access.Caller{}, audit.AuthDeny, "emergency", s.Node, audit.Denied, facts), err)
	}
	if err := s.prepareEmergency(ctx, in); err != nil {
		return nil, err
	}
	facts["roles"] = strings.Join(client.Roles, " ")
	if err := s.recordSystemEvent(ctx, access.Caller{}, audit.ClientEmergency, "client", client.Id, audit.OK, facts); err != nil {
		return nil, err
	}
	c := access.Caller{Tenant: tenant}
	e := proposal.Event(c, audit.ClientEmergency, "client", client.Id)
	e.Facts = facts
	if _, err := s.Propose(ctx, c, command.Type_CREATE_CLIENT, &command.CreateClient{Client: client}, nil, e); err != nil {
		return nil, err
	}
	return enrolled(client, key), nil
}

// findEmergencyTenant returns the tenant that is meant, and the roles of its first administrator.
func (s *Service) findEmergencyTenant(named string) (tenant string, roles []access.Role, err error) {
	err = s.State.View(func(v *state.View) error {
		all, err := v.Tenants()
		if err != nil {
			return err
		}
		var known []string
		for _, t := range all {
			platform, err := v.IsPlatformTenant(t.Id)
			if known = append(known, t.Id+" ("+t.Name+")"); err == nil && t.Id != named && (named != "" || !platform) {
				continue
			}
			if tenant, roles = t.Id, []access.Role{access.TenantAdmin}; platform {
				roles = []access.Role{access.PlatformAdmin, access.TenantAdmin}
			}
			return err
		}
		if len(all) == 0 {
			return problem.New(problem.ClusterState, "the node is not set up").WithAdvice("run 'gatehouse setup' with the code in its log")
		}
		return problem.New(problem.NotFound, "there is no such tenant").WithAdvice("name one of " + strings.Join(known, ", "))
	})
	return tenant, roles, err
}

// checkShares returns when the shares were made.
func (s *Service) checkShares(shares []string) (ns int64, err error) {
	slot, err := s.Keys.VerifyShares(shares)
	if errors.Is(err, keys.ErrUnknownSlot) {
		return 0, problem.New(problem.WrongSecret, "the shares were removed, or are another node's").WithAdvice("run the command on that node's server")
	}
	if p := s.sealProblem(err); p != nil {
		return 0, p
	}
	return slot.Created.UnixNano(), err
}

// checkRecoverySecret returns since when the cluster has the secret. A new one is refused, because an administrator can
// set it alone, and colleagues must have had time to notice.
func (s *Service) checkRecoverySecret(tenant, text string) (ns int64, err error) {
	secret, err := backup.ParseSecret(text)
	if err != nil {
		return 0, problem.New(problem.WrongSecret, "%v", err)
	}
	receiver, err := secret.Receiver()
	if err != nil {
		return 0, err
	}
	err = s.State.View(func(v *state.View) error {
		both, err1 := v.Backups()
		wait, err2 := v.CoolingOff(tenant)
		if err := cmp.Or(err1, err2); err != nil {
			return err
		}
		i := slices.IndexFunc(both[:], func(b *command.Backup) bool {
			return state.RecoverySecretSince(b) != 0 && bytes.Equal(b.Receiver, receiver.Public())
		})
		if i < 0 {
			return problem.New(problem.WrongSecret, "this is not the current recovery secret of the cluster's backup").
				WithAdvice("use that secret, or the shares")
		}
		ns = state.RecoverySecretSince(both[i])
		if from := time.Unix(0, ns).Add(wait); s.Now().Before(from) {
			return problem.New(problem.WrongSecret, "the recovery secret is too new to give access").
				WithAdvice("use the shares, or try again after " + from.UTC().Format(time.RFC3339))
		}
		return nil
	})
	return ns, err
}

// prepareEmergency does what would otherwise need the lost credential: it finalises an upgrade, and unseals the node.
func (s *Service) prepareEmergency(ctx context.Context, in Emergency) error {
	isRecordable, err := state.Read(s.State, func(v *state.View) (bool, error) { return v.SupportsClusterTrust(), nil })
	if err != nil {
		return err
	}
	if !isRecordable { // the data is of 0.4.0 or earlier
		if !in.Finalise {
			return problem.New(problem.ClusterState, "emergency access needs the upgrade to be finalised, after which no node can go back").
				WithAdvice("upgrade all nodes, and repeat the command with --finalise")
		}
		if err := s.Finalise(ctx, access.Caller{}, nil); err != nil {
			return err
		}
	}
	for _, share := range in.Shares {
		if !s.Keys.Sealed() {
			break
		}
		// A share that was given before is refused, and the others suffice.
		_ = s.Unseal(ctx, access.Caller{}, keys.Shares{Share: share})
	}
	return nil
}
