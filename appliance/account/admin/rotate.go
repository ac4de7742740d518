package admin

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

const (
	// DefaultOverlapHours is a week, which leaves time for a branch's next maintenance window.
	DefaultOverlapHours = 7 * 24
	maxOverlapHours     = int(state.MaxKeyOverlap / time.Hour)
)

// Client returns a client of the caller's tenant.
func (s *Service) Client(ctx context.Context, c access.Caller, client string) (row *command.Client, err error) {
	if id.Check(id.Client, client) != nil {
		return nil, proposal.Refusal(state.NoClient)
	}
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	row, err = state.Read(s.State, func(v *state.View) (*command.Client, error) { return v.Client(c.Tenant, client) })
	if errors.Is(err, state.ErrNotFound) {
		err = proposal.Refusal(state.NoClient)
	}
	return row, err
}

// MayManage reports whether the caller may revoke a client or get a key for it. The roles that a caller
// cannot grant are out of its reach here too.
func MayManage(c access.Caller, client *command.Client) bool {
	return !slices.Contains(client.Roles, state.PlatformAdmin) || c.HasRole(access.PlatformAdmin)
}

// RotateKey gives a client a new API key. Its old keys work for at most overlapHours more, so that the system
// behind it can change over without an outage.
func (s *Service) RotateKey(ctx context.Context, c access.Caller, client string, overlapHours int, idem *proposal.Idempotency) (*api.Enrolled, error) {
	row, err := s.rotatableClient(ctx, c, client)
	if err != nil {
		return nil, err
	}
	if again, err := s.replayResponse(c, idem); again != nil || err != nil {
		return again, err
	}
	switch {
	case overlapHours < 0 || overlapHours > maxOverlapHours:
		return nil, problem.New(problem.BadValue, "the overlap must be 0 to %d hours", maxOverlapHours).WithField("overlap_hours")
	case overlapHours == 0 && client == c.Client: // a lost response would leave the caller without any key
		return nil, problem.New(problem.BadValue, "a client cannot replace its own key without an overlap").WithField("overlap_hours").
			WithAdvice("choose an overlap, and then end it with the new key")
	case overlapHours > 0 && len(state.WorkingOldKeys(row, s.Now().UnixNano())) >= state.MaxOldKeys:
		return nil, problem.New(problem.BadValue, "the client already has %d old keys that work", state.MaxOldKeys).WithField("overlap_hours").
			WithAdvice("end the overlap first")
	}
	key, hash, err := access.NewKey(s.Rand)
	if err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.ClientRotate, "client", client)
	e.Facts = map[string]string{"change": "key replaced", "overlap_hours": strconv.Itoa(overlapHours)}
	p := &command.RotateClientKey{Client: client, Key: hash[:], OverlapNs: int64(time.Duration(overlapHours) * time.Hour)}
	made, err := s.enrolClient(ctx, c, command.Type_ROTATE_CLIENT_KEY, p, row, key, idem, e)
	if err != nil {
		return nil, err
	}
	return s.showEnrolled(c.Tenant, client, *made.Key)
}

// EndOverlap makes a client's old keys stop working at once.
func (s *Service) EndOverlap(ctx context.Context, c access.Caller, client string) (*api.Client, error) {
	row, err := s.rotatableClient(ctx, c, client)
	if err != nil {
		return nil, err
	}
	if client == c.Client && string(row.Key) != string(c.KeyHash[:]) {
		return nil, problem.New(problem.Forbidden, "an old key cannot end its own overlap").WithAdvice("use the new key, which proves that you have it")
	}
	e := proposal.Event(c, audit.ClientRotate, "client", client)
	e.Facts = map[string]string{"change": "overlap ended"}
	if _, err := s.Propose(ctx, c, command.Type_ROTATE_CLIENT_KEY, &command.RotateClientKey{Client: client}, nil, e); err != nil {
		return nil, err
	}
	return s.showClient(c.Tenant, client)
}

// rotatableClient returns a client whose key the caller may replace.
func (s *Service) rotatableClient(ctx context.Context, c access.Caller, client string) (*command.Client, error) {
	row, err := s.Client(ctx, c, client)
	switch {
	case err != nil:
		return nil, err
	case !MayManage(c, row):
		return nil, problem.New(problem.Forbidden, "only a platform_admin can rotate the key of a platform_admin").WithField("client")
	case row.RevokedNs != 0:
		return nil, problem.New(problem.BadValue, "the client was revoked").WithField("client").WithAdvice("create a new client")
	case row.TokenSubject != "":
		return nil, problem.New(problem.BadValue, "the client uses access tokens, not an API key").WithField("client").
			WithAdvice("replace its secret at the identity provider")
	case len(row.Key) == 0:
		return nil, problem.New(problem.BadValue, "the client has a certificate, not an API key").WithField("client").
			WithAdvice("renew the certificate with the same key pair, or create a client for the new one and then revoke this one")
	}
	return row, nil
}
