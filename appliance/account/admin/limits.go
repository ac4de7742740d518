package admin

import (
	"cmp"
	"context"
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// Limits are the optional properties of a new client.
type Limits struct {
	Branch     access.Branch
	MinVersion int // of the API; 0: any
}

// apply checks the limits and gives them to a client.
func (l Limits) apply(row *command.Client, e *command.Event) error {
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
	row.Branch, row.OwnBranch, row.MinApiVersion = b.Label, b.Own, uint32(l.MinVersion)
	return nil
}

// ChangeLimits changes a client's branch or limits, with effect from its next request. What is nil
// stays as it is.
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
	l := Limits{access.Branch{Label: *cmp.Or(to.Branch, &row.Branch), Own: *cmp.Or(to.OwnBranch, &row.OwnBranch)},
		*cmp.Or(to.MinimumApiVersion, new(int(row.MinApiVersion)))}
	e := proposal.Event(c, audit.ClientBranch, "client", client)
	e.Facts = map[string]string{}
	if err := l.apply(row, e); err != nil {
		return nil, err
	}
	p := &command.SetBranch{Client: client, Branch: row.Branch}
	if to.OwnBranch != nil {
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
