package rest

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"strings"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/oneline"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/command"
)

// encodeCursor returns an opaque page cursor for the ID of the last item shown.
func encodeCursor(id string) string { return base64.RawURLEncoding.EncodeToString([]byte(id)) }

func decodeCursor(text *api.Cursor) (string, error) {
	if text == nil {
		return "", nil
	}
	b, err := base64.RawURLEncoding.DecodeString(*text)
	if err != nil || len(b) == 0 || len(b) > 64 || strings.ContainsRune(string(b), 0) {
		return "", problem.New(problem.BadValue, "the cursor does not come from an earlier page").WithField("cursor")
	}
	return string(b), nil
}

// checkName checks that a name is 1 to 128 bytes of printable text.
func checkName(field, value string) error {
	if strings.TrimSpace(value) == "" || len(value) > 128 || !oneline.Valid(value) || strings.ContainsRune(value, 0xfffd) {
		return problem.New(problem.BadValue, "%s must have 1 to 128 characters, and no control characters", field).WithField(field)
	}
	return nil
}

func enrolledResponse(e *admin.Enrolment) api.Enrolled {
	return api.Enrolled{Tenant: e.Client.Tenant, Client: clientResponse(e.Client), Key: ptrOrNil(e.Key)}
}

func clientResponse(c *command.Client) api.Client {
	out := api.Client{Id: c.Id, Name: c.Name, Branch: ptrOrNil(c.Branch), Roles: []api.Role{}, Credential: api.ClientCredentialKey,
		CreatedAt: timeFromNs(c.CreatedNs), RevokedAt: optionalTime(c.RevokedNs)}
	out.OwnBranch, out.MinimumApiVersion = ptrOrNil(c.OwnBranch), ptrOrNil(int(c.MinApiVersion))
	if len(c.Certificate) > 0 {
		out.Credential = api.ClientCredentialCertificate
	}
	out.RotatedAt, out.TokenSubject = optionalTime(c.RotatedNs), ptrOrNil(c.TokenSubject)
	if n := len(c.OldKeys); n > 0 && c.RevokedNs == 0 {
		out.OverlapEndsAt = optionalTime(c.OldKeys[n-1].UntilNs) // the newest ends last
	}
	for _, r := range c.Roles {
		out.Roles = append(out.Roles, api.Role(r))
	}
	return out
}

func (s *Server) Setup(w http.ResponseWriter, r *http.Request, params api.SetupParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.SetupRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		if err := checkIdempotencyKey(params.IdempotencyKey); err != nil {
			return err
		}
		var idem *proposal.Idempotency
		if params.IdempotencyKey != nil { // there is no tenant yet; the setup code in the body makes its hash unguessable
			key := sha256.Sum256([]byte(*params.IdempotencyKey))
			idem = &proposal.Idempotency{Key: key[:], Request: hash[:]}
		}
		if err := checkName("organisation", in.Organisation); err != nil {
			return err
		}
		if err := checkName("name", in.Name); err != nil {
			return err
		}
		made, err := s.Admin.Setup(r.Context(), c, in.Code, in.Organisation, in.Name, idem)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusCreated, enrolledResponse(made))
	})
}

func (s *Server) CreateTenant(w http.ResponseWriter, r *http.Request, params api.CreateTenantParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.TenantRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		if err := checkName("organisation", in.Organisation); err != nil {
			return err
		}
		if err := checkName("name", in.Name); err != nil {
			return err
		}
		test := ""
		if in.Test != nil {
			if !in.Test.Valid() {
				return problem.New(problem.BadValue, "test must be specimens or load").WithField("test")
			}
			test = string(*in.Test)
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		made, err := s.Admin.CreateTenant(r.Context(), c, in.Organisation, test, in.Name, idem)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusCreated, enrolledResponse(made))
	})
}

func (s *Server) ListClients(w http.ResponseWriter, r *http.Request, params api.ListClientsParams) {
	s.handle(w, r, func(c access.Caller) error {
		n, err := parseLimit(params.Limit)
		if err != nil {
			return err
		}
		after, err := decodeCursor(params.Cursor)
		if err != nil {
			return err
		}
		rows, err := s.Admin.Clients(r.Context(), c, after, n)
		if err != nil {
			return err
		}
		out := api.Clients{Clients: []api.Client{}}
		for _, row := range rows {
			out.Clients = append(out.Clients, clientResponse(row))
		}
		if len(rows) == n {
			out.Next = ptrOrNil(encodeCursor(rows[n-1].Id))
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) CreateClient(w http.ResponseWriter, r *http.Request, params api.CreateClientParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.ClientRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		if err := checkName("name", in.Name); err != nil {
			return err
		}
		var roles []access.Role
		for _, role := range in.Roles {
			if !role.Valid() {
				return problem.New(problem.BadValue, "unknown role %.40q", role).WithField("roles")
			}
			roles = append(roles, access.Role(role))
		}
		if len(roles) == 0 || len(roles) > len(access.Roles()) {
			return problem.New(problem.BadValue, "a client must have 1 to %d roles", len(access.Roles())).WithField("roles")
		}
		certificate := ""
		if in.Certificate != nil {
			if certificate = *in.Certificate; certificate == "" || len(certificate) > 16384 {
				return problem.New(problem.BadValue, "the certificate must be PEM text of at most 16384 bytes").WithField("certificate")
			}
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		limits := admin.Limits{Branch: access.Branch{Label: valueOrZero(in.Branch), Own: valueOrZero(in.OwnBranch)},
			MinVersion: valueOrZero(in.MinimumApiVersion)}
		made, err := s.Admin.CreateLimitedClient(r.Context(), c, in.Name, limits, roles, certificate, idem)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusCreated, enrolledResponse(made))
	})
}

func (s *Server) SetBranch(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.BranchRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		return s.changeLimits(w, r, c, id, admin.LimitsChange{Branch: &in.Branch, OwnBranch: in.OwnBranch})
	})
}

func (s *Server) SetClientLimits(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.ClientLimits
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		return s.changeLimits(w, r, c, id, admin.LimitsChange{Branch: in.Branch, OwnBranch: in.OwnBranch, MinVersion: in.MinimumApiVersion})
	})
}

func (s *Server) changeLimits(w http.ResponseWriter, r *http.Request, c access.Caller, id string, to admin.LimitsChange) error {
	row, err := s.Admin.ChangeLimits(r.Context(), c, id, to)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, clientResponse(row))
}

func (s *Server) RevokeClient(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		row, err := s.Admin.Revoke(r.Context(), c, id)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, clientResponse(row))
	})
}
