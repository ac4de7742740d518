// Package admin sets up a cluster and manages access to it: the first administrator, tenants, API clients and
// the seal.
//
// A new credential is shown once and stored as a hash. Every action must be recorded in the audit log.
package admin

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/usertext"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
)

// maxName is the API's limit for a client's name, in bytes.
const maxName = 128

// Config holds the dependencies of a Service.
type Config struct {
	proposal.Backend
	HSM  *hsm.Client // nil if the node has none
	Data string      // the data directory
	Name string      // the node's display name; may be empty
	// Distributor changes the key-ring on all nodes.
	Distributor interface {
		NewTenant(ctx context.Context, tenant string) (wrapped []byte, err error)
		AddClusterSlot(ctx context.Context, slot []byte) error
		RemoveClusterSlot(ctx context.Context, id string) error
	}
	// MayNeedShares names the nodes whose own slots are not known to unseal them.
	MayNeedShares func() ([]string, error)
	// Finalise raises the active version.
	Finalise func(context.Context, access.Caller, *api.FinaliseChoices) error
	// Opened is called after unsealing, Closing before sealing, and Closed after sealing.
	Opened, Closing, Closed func()
}

// Service manages tenants, API clients and the seal. It is safe for concurrent use.
type Service struct {
	Config
	codes codeBackoff
	seal  sync.Mutex // serialises sealing and unsealing
}

// New returns a Service.
func New(c Config) *Service { return &Service{Config: c} }

// DescribeClient returns a client as the API and the console show it.
func DescribeClient(c *command.Client) api.Client {
	out := api.Client{
		Id:                c.Id,
		Name:              c.Name,
		Roles:             opt.Strings[api.Role](c.Roles),
		Credential:        api.ClientCredentialKey,
		TokenSubject:      opt.Of(c.TokenSubject),
		Branch:            opt.Of(c.Branch),
		OwnBranch:         opt.Of(c.OwnBranch),
		MinimumApiVersion: opt.Of(int(c.MinApiVersion)),
		MayVouch:          opt.Of(c.MayVouch),
		CreatedAt:         time.Unix(0, c.CreatedNs).UTC(),
		RotatedAt:         opt.Time(c.RotatedNs),
		RevokedAt:         opt.Time(c.RevokedNs),
	}
	if len(c.Certificate) > 0 {
		out.Credential = api.ClientCredentialCertificate
	}
	if n := len(c.OldKeys); n > 0 && c.RevokedNs == 0 {
		out.OverlapEndsAt = opt.Time(c.OldKeys[n-1].UntilNs) // the newest ends last
	}
	return out
}

// enrolled returns a client with its new API key, which is empty if it has a certificate.
func enrolled(c *command.Client, key string) *api.Enrolled {
	return &api.Enrolled{Tenant: c.Tenant, Client: DescribeClient(c), Key: opt.Of(key)}
}

// showClient reads a client after a change of it.
func (s *Service) showClient(tenant, client string) (out *api.Client, err error) {
	err = s.State.View(func(v *state.View) error {
		row, err := v.Client(tenant, client)
		if err == nil {
			out = new(DescribeClient(row))
		}
		return err
	})
	return out, err
}

// showEnrolled is like showClient for a client with a new key.
func (s *Service) showEnrolled(tenant, client, key string) (*api.Enrolled, error) {
	c, err := s.showClient(tenant, client)
	return &api.Enrolled{Tenant: tenant, Client: opt.Value(c), Key: opt.Of(key)}, err
}

// Setup exchanges the one-time setup code for the first tenant and administrator. The code works only once,
// so a caller that lost the response must retry with the same idempotency key.
func (s *Service) Setup(ctx context.Context, c access.Caller, code, organisation, name string, idem *proposal.Idempotency) (*api.Enrolled, error) {
	if err := s.codes.beginAttempt(s.Now()); err != nil {
		return nil, err
	}
	wrong := false
	defer func() { s.codes.endAttempt(s.Now(), wrong) }()
	c.Client, c.Authn = "", access.ByCode
	if again, err := s.replayResponse(c, idem); again != nil || err != nil {
		wrong = err != nil
		return again, err
	}
	hash := access.HashCode(code)
	if err := s.checkCode(hash); err != nil {
		if wrong = errors.Is(err, problem.New(problem.WrongCode, "")); !wrong {
			return nil, err
		}
		deny := proposal.Event(c, audit.SetupDeny, "cluster", "")
		deny.Result = string(audit.Denied)
		if err := s.Record(ctx, c, deny); err != nil {
			return nil, err
		}
		return nil, err
	}
	t, client, key, err := s.newTenant(ctx, organisation, "", name, []access.Role{access.PlatformAdmin, access.TenantAdmin})
	if err != nil {
		return nil, err
	}
	of, err := s.encryptResponse(c, t, client, key, idem)
	if err != nil {
		return nil, err
	}
	done := proposal.Event(c, audit.SetupComplete, "cluster", "")
	done.Facts = map[string]string{"tenant": t.Id, "client": client.Id}
	a, err := s.Propose(ctx, c, command.Type_SETUP, &command.Setup{SetupCode: hash[:], Tenant: t, Admin: client}, of, done)
	if err != nil {
		return nil, err
	}
	if a.Replay != nil {
		return s.replayResponse(c, idem)
	}
	return enrolled(client, key), nil
}

// checkCode validates the setup code before any keys are created. The state machine makes the final check.
func (s *Service) checkCode(hash [32]byte) error {
	return s.State.View(func(v *state.View) error {
		if v.IsSetUp() {
			return proposal.Refusal(state.SetUpAlready)
		}
		if !v.IsSetupCode(hash) {
			return proposal.Refusal(state.WrongSetupCode)
		}
		return nil
	})
}

// newTenant builds the rows of a tenant and its administrator.
func (s *Service) newTenant(ctx context.Context, organisation, test, name string, roles []access.Role) (*command.Tenant, *command.Client, string, error) {
	now := s.Now()
	t := &command.Tenant{Id: id.New(id.Tenant, now, s.Rand), Name: organisation, CreatedNs: now.UnixNano(), Test: test}
	client, key, err := s.newClient(t.Id, name, roles, "")
	if err != nil {
		return nil, nil, "", err
	}
	t.Key, err = s.Distributor.NewTenant(ctx, t.Id)
	return t, client, key, err
}

func (s *Service) newClient(tenant, name string, roles []access.Role, certificate string) (*command.Client, string, error) {
	if strings.TrimSpace(name) == "" {
		return nil, "", problem.New(problem.BadValue, "a client needs a name").WithField("name")
	}
	if len(name) > maxName || !usertext.IsOneLine(name) {
		return nil, "", problem.New(problem.BadValue, "the name must be one line of at most %d bytes", maxName).WithField("name")
	}
	if len(roles) == 0 || slices.ContainsFunc(roles, func(r access.Role) bool { return !slices.Contains(access.Roles(), r) }) {
		return nil, "", problem.New(problem.BadValue, "a client needs at least one role, and all must exist").WithField("roles")
	}
	now := s.Now()
	c := &command.Client{Id: id.New(id.Client, now, s.Rand), Tenant: tenant, Name: name, CreatedNs: now.UnixNano()}
	for _, r := range roles {
		if !slices.Contains(c.Roles, string(r)) {
			c.Roles = append(c.Roles, string(r))
		}
	}
	if certificate != "" {
		hash, err := hashCertificate(certificate)
		if err != nil {
			return nil, "", err
		}
		c.Certificate = hash[:]
		return c, "", nil
	}
	key, hash, err := access.NewKey(s.Rand)
	c.Key = hash[:]
	return c, key, err
}

// hashCertificate returns the SHA-256 of the public key (SPKI) in a PEM certificate. It does not change if
// the certificate is renewed with the same key.
func hashCertificate(text string) (hash [32]byte, err error) {
	b, rest := pem.Decode([]byte(text))
	if b == nil || b.Type != "CERTIFICATE" || strings.TrimSpace(string(rest)) != "" {
		return hash, problem.New(problem.BadValue, "expected exactly one PEM certificate").WithField("certificate")
	}
	cert, err := x509.ParseCertificate(b.Bytes)
	if err != nil {
		return hash, problem.New(problem.BadValue, "cannot parse the certificate").WithField("certificate")
	}
	return sha256.Sum256(cert.RawSubjectPublicKeyInfo), nil
}

// CreateTenant creates a tenant with its first administrator. For a test tenant, test gives its purpose
// (state.SpecimenTenant or state.LoadTestTenant).
func (s *Service) CreateTenant(ctx context.Context, c access.Caller, organisation, test, name string, idem *proposal.Idempotency) (*api.Enrolled, error) {
	if again, err := s.replayResponse(c, idem); again != nil || err != nil {
		return again, err
	}
	t, client, key, err := s.newTenant(ctx, organisation, test, name, []access.Role{access.TenantAdmin})
	if err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.TenantCreate, "tenant", t.Id)
	if test != "" {
		e.Facts = map[string]string{"test": test}
	}
	made := proposal.Event(c, audit.ClientCreate, "client", client.Id)
	made.Facts = map[string]string{"roles": strings.Join(client.Roles, " "), "tenant": t.Id}
	// One command creates the tenant and its administrator, so a tenant always has an administrator.
	return s.enrolClient(ctx, c, command.Type_CREATE_TENANT, &command.CreateTenant{Tenant: t, Admin: client}, client, key, idem, e, made)
}

// CreateClient registers an API client in the caller's tenant.
func (s *Service) CreateClient(ctx context.Context, c access.Caller, name string, limits Limits, roles []access.Role, certificate string,
	idem *proposal.Idempotency) (*api.Enrolled, error) {
	if again, err := s.replayResponse(c, idem); again != nil || err != nil {
		return again, err
	}
	if slices.Contains(roles, access.PlatformAdmin) && !c.HasRole(access.PlatformAdmin) {
		return nil, problem.New(problem.Forbidden, "only a platform_admin can grant the platform_admin role").WithField("roles")
	}
	client, key, err := s.newClient(c.Tenant, name, roles, certificate)
	if err != nil {
		return nil, err
	}
	e := proposal.Event(c, audit.ClientCreate, "client", client.Id)
	e.Facts = map[string]string{"roles": strings.Join(client.Roles, " ")}
	if err := s.applyLimits(limits, client, e); err != nil {
		return nil, err
	}
	made, err := s.enrolClient(ctx, c, command.Type_CREATE_CLIENT, &command.CreateClient{Client: client}, client, key, idem, e)
	if certificate != "" && errors.Is(err, problem.New(problem.Exists, "")) {
		p := problem.New(problem.Exists, "another client has a certificate with this key").WithField("certificate")
		p.Next = "use that client, or a certificate with a different key"
		return nil, p
	}
	return made, err
}

// enrolClient proposes a new client. The API key is not stored, so the response to a retry could not be
// rebuilt. The response is therefore encrypted, stored with the idempotency record, and deleted with that
// record after a day.
func (s *Service) enrolClient(ctx context.Context, c access.Caller, t command.Type, payload proto.Message, client *command.Client,
	key string, idem *proposal.Idempotency, events ...*command.Event) (*api.Enrolled, error) {
	row, err := s.tenantRow(c.Tenant)
	if err != nil {
		return nil, err
	}
	of, err := s.encryptResponse(c, row, client, key, idem)
	if err != nil {
		return nil, err
	}
	a, err := s.Propose(ctx, c, t, payload, of, events...)
	if err != nil {
		return nil, problem.WithSecret(err, key)
	}
	if a.Replay != nil { // a call with the same idempotency key came first
		return s.replayResponse(c, idem)
	}
	return enrolled(client, key), nil
}

// principal returns the name that scopes a caller's idempotency keys.
func principal(c access.Caller) string {
	if c.Authn == access.ByCode {
		return "setup"
	}
	return c.Client
}

// storedResponse is the response saved for retries. It is encrypted with the key of the tenant whose ID
// precedes the ciphertext.
type storedResponse struct{ Tenant, Client, Key string }

func (s *Service) encryptResponse(c access.Caller, under *command.Tenant, client *command.Client, key string,
	idem *proposal.Idempotency) (*proposal.Idempotency, error) {
	if idem == nil {
		return nil, nil
	}
	tenant, err := s.Keys.Tenant(under.Id, under.Key)
	if err != nil {
		return nil, err
	}
	b, err := json.Marshal(storedResponse{client.Tenant, client.Id, key})
	if err != nil {
		return nil, err
	}
	sealed, err := tenant.Seal(responsePlace(c, idem), b)
	if err != nil {
		return nil, err
	}
	return &proposal.Idempotency{Key: idem.Key, Request: idem.Request, Answer: append([]byte(under.Id), sealed...)}, nil
}

func responsePlace(c access.Caller, idem *proposal.Idempotency) keys.FieldLocation {
	return keys.FieldLocation{Table: "replays", Field: "answer", Row: principal(c) + "/" + hex.EncodeToString(idem.Key), Version: 1}
}

func (s *Service) tenantRow(tenant string) (row *command.Tenant, err error) {
	return row, s.State.View(func(v *state.View) (err error) { row, err = v.Tenant(tenant); return err })
}

// replayResponse returns the stored response if the request was already executed.
func (s *Service) replayResponse(c access.Caller, idem *proposal.Idempotency) (*api.Enrolled, error) {
	r, err := proposal.LookupReplay(s.State, principal(c), idem)
	if r == nil || err != nil {
		return nil, err
	}
	if len(r.Answer) < id.Length {
		return nil, problem.New(problem.Damaged, "the stored response is truncated")
	}
	row, err := s.tenantRow(string(r.Answer[:id.Length]))
	if err != nil {
		return nil, err
	}
	t, err := s.Keys.Tenant(row.Id, row.Key)
	if err != nil {
		return nil, err
	}
	b, err := t.Open(responsePlace(c, idem), r.Answer[id.Length:])
	if err != nil {
		return nil, err
	}
	var k storedResponse
	if err := json.Unmarshal(b, &k); err != nil {
		return nil, err
	}
	return s.showEnrolled(k.Tenant, k.Client, k.Key)
}

// Revoke revokes a client's credential with immediate effect.
func (s *Service) Revoke(ctx context.Context, c access.Caller, client string) (*api.Client, error) {
	if err := id.Check(id.Client, client); err != nil {
		return nil, problem.New(problem.NotFound, "the client does not exist")
	}
	row, err := state.Read(s.State, func(v *state.View) (*command.Client, error) { return v.Client(c.Tenant, client) })
	switch {
	case errors.Is(err, state.ErrNotFound):
		return nil, proposal.Refusal(state.NoClient)
	case err != nil:
		return nil, err
	case !MayManage(c, row):
		return nil, problem.New(problem.Forbidden, "only a platform_admin can revoke a platform_admin").WithField("client")
	}
	if _, err := s.Propose(ctx, c, command.Type_REVOKE_CLIENT, &command.RevokeClient{Client: client}, nil,
		proposal.Event(c, audit.ClientRevoke, "client", client)); err != nil {
		return nil, err
	}
	return s.showClient(c.Tenant, client)
}

// Clients lists up to limit clients of the caller's tenant, starting after the given ID.
func (s *Service) Clients(ctx context.Context, c access.Caller, after string, limit int) ([]api.Client, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	all := []api.Client{}
	err := s.State.View(func(v *state.View) error {
		rows, err := v.Clients(c.Tenant, after, limit)
		for _, row := range rows {
			all = append(all, DescribeClient(row))
		}
		return err
	})
	return all, err
}
