package rest

import (
	"cmp"
	"crypto/sha256"
	"strings"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/usertext"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// checkName checks that a name is 1 to 128 bytes of printable text.
func checkName(field, value string) error {
	if strings.TrimSpace(value) == "" || len(value) > 128 || !usertext.IsOneLine(value) || strings.ContainsRune(value, 0xfffd) {
		return problem.New(problem.BadValue, "%s must have 1 to 128 characters, and no control characters", field).WithField(field)
	}
	return nil
}

func (s *Server) setup(r *request, in api.SetupRequest) (*api.Enrolled, error) {
	if err := checkIdempotencyKey(r.key); err != nil {
		return nil, err
	}
	if r.key != nil { // there is no tenant yet; the setup code in the body makes its hash unguessable
		key := sha256.Sum256([]byte(*r.key))
		r.idem = &proposal.Idempotency{Key: key[:], Request: r.hash[:]}
	}
	if err := cmp.Or(checkName("organisation", in.Organisation), checkName("name", in.Name)); err != nil {
		return nil, err
	}
	return s.Admin.Setup(r.ctx, r.who, in.Code, in.Organisation, in.Name, r.idem)
}

func (s *Server) createTenant(r *request, in api.TenantRequest) (*api.Enrolled, error) {
	if err := cmp.Or(checkName("organisation", in.Organisation), checkName("name", in.Name)); err != nil {
		return nil, err
	}
	if in.Test != nil && !in.Test.Valid() {
		return nil, problem.New(problem.BadValue, "test must be specimens or load").WithField("test")
	}
	if err := r.checkKey(); err != nil {
		return nil, err
	}
	return s.Admin.CreateTenant(r.ctx, r.who, in.Organisation, string(opt.Value(in.Test)), in.Name, r.idem)
}

func (s *Server) listClients(r *request, params api.ListClientsParams) (*api.Clients, error) {
	after, n, err := parsePage(params.Cursor, params.Limit)
	if err != nil {
		return nil, err
	}
	tags, err := r.readTags(state.ObjectClient)
	if err != nil {
		return nil, err
	}
	all, err := s.Admin.Clients(r.ctx, r.who, after, n)
	for i, c := range all {
		all[i].Etag = tags[c.Id]
	}
	return &api.Clients{Clients: all, Next: nextPage(all, n, func(c api.Client) string { return c.Id })}, err
}

func (s *Server) createClient(r *request, in api.ClientRequest) (*api.Enrolled, error) {
	if err := checkName("name", in.Name); err != nil {
		return nil, err
	}
	for _, role := range in.Roles {
		if !role.Valid() {
			return nil, problem.New(problem.BadValue, "unknown role %.40q", role).WithField("roles")
		}
	}
	if len(in.Roles) == 0 || len(in.Roles) > len(access.Roles()) {
		return nil, problem.New(problem.BadValue, "a client must have 1 to %d roles", len(access.Roles())).WithField("roles")
	}
	if c := in.Certificate; c != nil && (*c == "" || len(*c) > 16384) {
		return nil, problem.New(problem.BadValue, "the certificate must be PEM text of at most 16384 bytes").WithField("certificate")
	}
	if err := r.checkKey(); err != nil {
		return nil, err
	}
	limits := admin.Limits{
		Branch:     access.Branch{Label: opt.Value(in.Branch), Own: opt.Value(in.OwnBranch)},
		MinVersion: opt.Value(in.MinimumApiVersion),
		MayVouch:   opt.Value(in.MayVouch),
	}
	return s.Admin.CreateClient(r.ctx, r.who, in.Name, limits, opt.Strings[access.Role](in.Roles), opt.Value(in.Certificate), r.idem)
}

func (s *Server) setBranch(r *request, id string, in api.BranchRequest) (*api.Client, error) {
	return s.Admin.ChangeLimits(r.ctx, r.who, id, api.ClientLimits{Branch: &in.Branch, OwnBranch: in.OwnBranch})
}

func (s *Server) setClientLimits(r *request, id string, in api.ClientLimits) (*api.Client, error) {
	return s.Admin.ChangeLimits(r.ctx, r.who, id, in)
}

func (s *Server) revokeClient(r *request, id string) (*api.Client, error) {
	return s.Admin.Revoke(r.ctx, r.who, id)
}

func (s *Server) rotateClientKey(r *request, id string, in api.RotationRequest) (*api.Enrolled, error) {
	return s.Admin.RotateKey(r.ctx, r.who, id, *cmp.Or(in.OverlapHours, new(admin.DefaultOverlapHours)), r.idem)
}

func (s *Server) endClientOverlap(r *request, id string) (*api.Client, error) {
	return s.Admin.EndOverlap(r.ctx, r.who, id)
}

func (s *Server) getTokenIssuer(r *request) (*api.TokenIssuerStatus, error) {
	row, err := s.Tokens.Issuer(r.who)
	return tokenIssuerResponse(row), err
}

func (s *Server) setTokenIssuer(r *request, in api.TokenIssuer) (*api.TokenIssuerStatus, error) {
	row := &command.TokenIssuer{Issuer: in.Issuer, Audience: in.Audience, Claim: opt.Value(in.Claim), KeysUrl: opt.Value(in.KeysUrl),
		Keys: opt.Value(in.Keys), Authority: opt.Value(in.Authority), Roles: convertAll(in.Roles, groupFromRequest)}
	if err := s.Tokens.SetIssuer(r.ctx, r.who, row); err != nil {
		return nil, err
	}
	return tokenIssuerResponse(row), nil
}

func (s *Server) removeTokenIssuer(r *request) (*api.TokenIssuerStatus, error) {
	return &api.TokenIssuerStatus{}, s.Tokens.RemoveIssuer(r.ctx, r.who)
}

func tokenIssuerResponse(row *command.TokenIssuer) *api.TokenIssuerStatus {
	if row == nil {
		return &api.TokenIssuerStatus{}
	}
	out := &api.TokenIssuer{Issuer: row.Issuer, Audience: row.Audience, Claim: &row.Claim, KeysUrl: opt.Of(row.KeysUrl),
		Keys: opt.Of(row.Keys), Authority: opt.Of(row.Authority), Roles: convertAll(row.Roles, groupResponse)}
	return &api.TokenIssuerStatus{Issuer: out, CreatedAt: opt.Time(row.CreatedNs), CreatedBy: opt.Of(row.CreatedBy)}
}
