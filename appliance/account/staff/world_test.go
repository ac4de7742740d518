package staff_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"log/slog"
	"net/netip"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/egress/egresstest"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// world is a state with its keys and a clock. Proposals commit at once.
type world struct {
	*staff.Service
	t      testing.TB
	s      *state.State
	keys   *keys.Store
	tenant string
	log    bytes.Buffer

	mu  sync.Mutex
	n   uint64
	now time.Time
}

func (w *world) Read(ctx context.Context) error { return ctx.Err() }

func (w *world) Propose(_ context.Context, c *command.Command) (*command.Answer, error) {
	b, err := command.Encode(c)
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.n++
	a, err := w.s.Apply([]state.Entry{{Index: w.n, Term: 1, Data: b}})
	if err != nil {
		return nil, err
	}
	return a[0], nil
}

func (w *world) clock() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.now
}

func (w *world) pass(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.now = w.now.Add(d)
}

func found(t testing.TB) *world {
	t.Helper()
	w, dir := &world{t: t, now: time.Now()}, t.TempDir()
	var err error
	w.keys, err = keys.Create(dir, "clu_a", rand.Reader, func(s *keys.Store) error {
		_, err := s.AddKeyFile(filepath.Join(dir, "seal"))
		return err
	})
	must(t, err)
	w.s, err = state.Open(filepath.Join(dir, "state.db"), true)
	must(t, err)
	t.Cleanup(func() { w.s.Close() })
	w.Service = w.node()
	w.do(command.Type_FOUND, audit.ClusterFound, &command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: sum("code"), Version: command.Version})
	made := w.newTenant("First Bank")
	w.do(command.Type_SETUP, audit.SetupComplete, &command.Setup{SetupCode: sum("code"), Tenant: made,
		Admin: &command.Client{Id: "cli_admin", Tenant: made.Id, Name: "x", Roles: []string{state.PlatformAdmin}, Key: sum("key"), CreatedNs: 1}})
	w.tenant = made.Id
	return w
}

// node returns another node of the same cluster, with its own in-memory state.
func (w *world) node() *staff.Service {
	network := egresstest.New()
	network.Admit("127.0.0.1") // the tests' own providers
	return staff.New(staff.Config{Backend: proposal.Backend{Proposer: &proposal.Proposer{Node: "nod_a", Cluster: w, Now: w.clock, Rand: rand.Reader},
		Cluster: w, State: w.s, Keys: w.keys, Log: slog.New(slog.NewTextHandler(&w.log, nil))},
		Dialer: network.Dialer(),
		Pause:  time.Nanosecond, Allow: egress.Networks{netip.MustParsePrefix("127.0.0.1/32")}})
}

func (w *world) newTenant(name string) *command.Tenant {
	t := &command.Tenant{Id: id.New(id.Tenant, w.clock(), rand.Reader), Name: name, CreatedNs: 1}
	var err error
	t.Key, err = w.keys.NewTenant(t.Id)
	must(w.t, err)
	return t
}

func (w *world) do(typ command.Type, action audit.Action, payload proto.Message) {
	w.t.Helper()
	_, err := w.Service.Proposer.Propose(w.t.Context(), access.Caller{}, typ, payload, nil, proposal.Event(access.Caller{}, action, "", ""))
	require.NoError(w.t, err, "%v", typ)
}

// admin returns an API client with all permissions.
func (w *world) admin() access.Caller {
	return access.Caller{Tenant: w.tenant, Client: "cli_admin", Authn: access.ByKey, Request: "req_1", Roles: access.Roles()}
}

// visitor returns a visitor on the bank's network.
func (w *world) visitor() staff.Visitor {
	return staff.Visitor{Caller: access.Caller{Authn: access.ByNothing, Request: "req_2"}, Address: "10.0.0.7", Origin: "https://idv.bank.test"}
}

// invite invites a user and returns the link.
func (w *world) invite(name string, roles ...access.Role) *staff.User {
	w.t.Helper()
	u, err := w.Invite(w.t.Context(), w.admin(), staff.Invitee{Name: name, Roles: roles}, nil)
	must(w.t, err)
	return u
}

// colleague has an account with a password and an authenticator.
type colleague struct {
	w               *world
	id              string
	login, password string
	key             []byte
	codes           []string
	in              *staff.SignInResult
}

// join accepts an invitation and chooses how to sign in.
func (w *world) join(login string, roles ...access.Role) *colleague {
	w.t.Helper()
	u := w.invite("Somebody", roles...)
	in, err := w.AcceptInvitation(w.t.Context(), w.visitor(), u.Link)
	must(w.t, err)
	c := &colleague{w: w, id: u.Id, login: login, password: "correct horse " + login, in: in}
	c.set(login)
	return c
}

// from is the colleague's browser.
func (c *colleague) from() (staff.Visitor, *staff.Login) {
	c.w.t.Helper()
	who, l, err := c.w.Authenticate(c.in.Cookie)
	must(c.w.t, err)
	v := c.w.visitor()
	v.Caller, v.Device = who, c.in.Device
	return v, l
}

// set sets the password and a new authenticator.
func (c *colleague) set(login string) {
	c.w.t.Helper()
	v, l := c.from()
	a, err := c.w.NewAuthenticator(v.Caller, "")
	must(c.w.t, err)
	c.key, err = base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(a.Key)
	must(c.w.t, err)
	c.in, c.codes, err = c.w.SetPassword(c.w.t.Context(), v, l, staff.PasswordChange{Login: login, Password: c.password, Ticket: a.Ticket, Code: c.code()})
	must(c.w.t, err)
}

// code returns the authenticator's current code.
func (c *colleague) code() string {
	c.w.t.Helper()
	code, err := totp.GenerateCode(base32.StdEncoding.EncodeToString(c.key), c.w.clock())
	must(c.w.t, err)
	return code
}

// attemptSignIn signs in as the colleague, with the authenticator's next code.
func (c *colleague) signIn() (*staff.SignInResult, error) {
	c.w.pass(30 * time.Second)
	return c.w.SignIn(c.w.t.Context(), c.w.visitor(), staff.SignInForm{Login: c.login, Password: c.password, Code: c.code()})
}

func sum(s string) []byte {
	h := sha256.Sum256([]byte(s))
	return h[:]
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// refused expects a kind of problem.
func refused(t testing.TB, err error, kind problem.Kind) {
	t.Helper()
	if !errors.Is(err, problem.New(kind, "")) {
		t.Errorf("%v, want %s", err, kind)
	}
}

// leaves returns the tenant's audit leaves from an index on.
func (w *world) leaves(from int64) (all []*audit.Leaf) {
	w.t.Helper()
	h, err := w.s.Log(w.tenant).Head()
	must(w.t, err)
	for n := from; n < h.Size; n++ {
		b, err := w.s.Log(w.tenant).Leaf(n)
		must(w.t, err)
		l, err := audit.DecodeLeaf(b)
		must(w.t, err)
		all = append(all, l)
	}
	return all
}
