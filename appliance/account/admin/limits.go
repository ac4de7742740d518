package admin

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Limits are the optional properties of a new client.
type Limits struct {
	Branch     access.Branch
	MinVersion int // of the API; 0: any
	MayVouch   bool
}

// applyLimits checks the limits and gives them to a client.
func (s *Service) applyLimits(l Limits, row *command.Client, e *command.Event) error {
	if l.MayVouch && !row.MayVouch {
		if err := s.State.View(func(v *state.View) error { return checkGrant(row, v.HasSafeDefaults()) }); err != nil {
			return err
		}
	}
	b, err := l.Branch.Check(row.Roles)
	if err != nil {
		return err
	}
	if l.MinVersion < 0 || l.MinVersion > access.NewestVersion {
		return problem.New(problem.BadValue, "the minimum API version must be 1 to %d", access.NewestVersion).WithField("minimum_api_version")
	}
	if l.MinVersion == 1 { // every request has at least this version
		l.MinVersion = 0
	}
	if b.Own || row.OwnBranch {
		b.AddTo(e)
	}
	if uint32(l.MinVersion) != row.MinApiVersion {
		e.Facts["minimum_api_version"] = strconv.Itoa(max(1, l.MinVersion))
	}
	if l.MayVouch != row.MayVouch {
		e.Facts["may_vouch"] = strconv.FormatBool(l.MayVouch)
	}
	row.Branch = b.Label
	row.OwnBranch = b.Own
	row.MinApiVersion = uint32(l.MinVersion)
	row.MayVouch = l.MayVouch
	return nil
}

// checkGrant refuses the right to vouch for a client that uploads nothing, and in a cluster that would drop it unseen.
func checkGrant(row *command.Client, hasSafeDefaults bool) error {
	if !slices.Contains(row.Roles, string(access.Operator)) {
		return problem.New(problem.BadValue, "only a client with the role operator can vouch").WithField("may_vouch")
	}
	if !hasSafeDefaults {
		return problem.New(problem.BadValue, "the right to vouch comes with command version 9, and no key needs it before").WithField("may_vouch").
			WithAdvice("grant it when you finalise the upgrade")
	}
	return nil
}

// ChangeLimits changes a client's branch or its right to vouch, with effect from its next request. What is nil
// stays as it is. Granting that right takes two people.
func (s *Service) ChangeLimits(ctx context.Context, c access.Caller, client string, to api.ClientLimits) (*api.Client, error) {
	row, err := s.Client(ctx, c, client)
	if err != nil {
		return nil, err
	}
	current := max(access.OldestVersion, int(row.MinApiVersion))
	changesVersion := to.MinimumApiVersion != nil && max(access.OldestVersion, *to.MinimumApiVersion) != current
	if changesVersion && !MayManage(c, row) {
		return nil, problem.New(problem.Forbidden, "only a platform_admin can limit a platform_admin").WithField("client")
	}
	hasSafeDefaults, err := state.Read(s.State, func(v *state.View) (bool, error) { return v.HasSafeDefaults(), nil })
	if err != nil {
		return nil, err
	}
	was := access.Branch{Label: row.Branch, Own: row.OwnBranch}
	l := Limits{
		Branch:     was.WithLabel(*cmp.Or(to.Branch, &row.Branch)),
		MinVersion: *cmp.Or(to.MinimumApiVersion, new(int(row.MinApiVersion))),
		MayVouch:   *cmp.Or(to.MayVouch, &row.MayVouch),
	}
	if !hasSafeDefaults { // only Own limits the client, and a script that removes the label may not know that
		l.Branch.Own = was.Own
	}
	l.Branch.Own = *cmp.Or(to.OwnBranch, &l.Branch.Own)
	e := proposal.Event(c, audit.ClientBranch, "client", client)
	e.Facts = map[string]string{}
	if err := s.applyLimits(l, row, e); err != nil {
		return nil, err
	}
	p := &command.SetBranch{Client: client, Branch: row.Branch, KeepsBranch: to.Branch == nil, MayVouch: to.MayVouch}
	if to.OwnBranch != nil || row.OwnBranch != was.Own {
		p.OwnBranch = &row.OwnBranch
	}
	if to.MinimumApiVersion != nil {
		p.MinApiVersion = &row.MinApiVersion
	}
	if _, err := s.Propose(ctx, c, command.Type_SET_BRANCH, p, nil, e); err != nil {
		return nil, err
	}
	return s.showClient(c.Tenant, client)
}
