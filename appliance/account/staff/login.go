package staff

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/task"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Login is a signed-in browser session.
type Login struct {
	Since  time.Time
	Until  time.Time // expiry if it is not used again
	Strong time.Time // time of the last code or passkey; zero if none yet
	// Unset is true if the user came by an invitation link and has no credentials yet. Until they do,
	// administrators and compliance users have no roles and see only their account.
	Unset bool

	pass authToken
	row  *command.Login
}

// HasRecentStepUp reports whether the user recently passed step-up authentication (Confirm), which
// irreversible actions require.
func (l *Login) HasRecentStepUp(now time.Time) bool { return now.Sub(l.Strong) < StepUpTTL }

// requiresTwoFactors reports whether any of the roles needs two factors before it can be used.
func requiresTwoFactors(roles []string) bool {
	return slices.ContainsFunc(roles, func(r string) bool {
		return slices.Contains([]access.Role{access.PlatformAdmin, access.TenantAdmin, access.Compliance}, access.Role(r))
	})
}

// Authenticate looks up a cookie in this node's state. A caller that must see the latest commits reads from
// the cluster first. No key is needed, so a sealed node still recognises its administrators. Errors: problem
// SignedOut, or an error of the state.
func (s *Service) Authenticate(cookie string) (access.Caller, *Login, error) {
	out := problem.New(problem.SignedOut, "nobody is signed in")
	p, ok := parseAuthToken(cookie)
	if !ok {
		return access.Caller{}, nil, out
	}
	var t *command.Tenant
	var u *command.User
	var row *command.Login
	var hasSafeDefaults bool
	err := s.State.View(func(v *state.View) (err error) {
		hasSafeDefaults = v.HasSafeDefaults()
		if row, err = v.Login(p.tenant, p.user, p.hash()); err != nil {
			return err
		}
		if u, err = v.User(p.tenant, p.user); err == nil {
			t, err = v.Tenant(p.tenant)
		}
		return err
	})
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return access.Caller{}, nil, err
	}
	now := s.Now()
	if err != nil || u.DisabledNs != 0 || state.LoginExpiry(row) <= now.UnixNano() {
		return access.Caller{}, nil, out
	}
	l := &Login{Since: time.Unix(0, row.CreatedNs), Until: time.Unix(0, state.LoginExpiry(row)), Unset: row.Authn == access.ByLink, pass: p, row: row}
	if row.StrongNs != 0 {
		l.Strong = time.Unix(0, row.StrongNs)
	}
	if row.Authn == access.ByDemo {
		if s.DemoSecret == "" { // the login came here in a demo's backup
			return access.Caller{}, nil, out
		}
		l.Strong = now // a demo account has no authenticator to confirm with
	}
	c := access.Caller{Client: u.Id, Tenant: t.Id, Test: t.Test, Authn: row.Authn}
	if !l.Unset || !requiresTwoFactors(u.Roles) {
		for _, r := range u.Roles {
			c.Roles = append(c.Roles, access.Role(r))
		}
	}
	c.SetBranch(access.Branch{Label: u.Branch, Own: u.OwnBranch}, hasSafeDefaults)
	if now.UnixNano()-row.SeenNs > int64(activityInterval) {
		s.uses.record(p, now)
	}
	return c, l, nil
}

const (
	// activityInterval is the minimum time between records of a login's use. A page makes many requests, and
	// each record is a log entry.
	activityInterval = time.Minute
	// activityDelay is how long activity is batched after the first use.
	activityDelay = 5 * time.Second
	// maxActivityBatch is the number of logins per entry, about 100 KB.
	maxActivityBatch = 1000
)

// loginActivity buffers uses of logins that are not yet recorded in the state.
type loginActivity struct {
	mu    sync.Mutex
	seen  map[string]*command.Seen // keyed by the cookie's hash
	woken chan struct{}
}

func newLoginActivity() *loginActivity {
	return &loginActivity{seen: map[string]*command.Seen{}, woken: make(chan struct{}, 1)}
}

func (u *loginActivity) record(p authToken, at time.Time) {
	hash := p.hash()
	u.mu.Lock()
	defer u.mu.Unlock()
	u.seen[string(hash[:])] = &command.Seen{Tenant: p.tenant, User: p.user, Secret: hash[:], AtNs: at.UnixNano()}
	task.Signal(u.woken)
}

// drain removes and returns all buffered uses, sorted by tenant and user.
func (u *loginActivity) drain() []*command.Seen {
	u.mu.Lock()
	defer u.mu.Unlock()
	all := make([]*command.Seen, 0, len(u.seen))
	for _, s := range u.seen {
		all = append(all, s)
	}
	clear(u.seen)
	slices.SortFunc(all, func(a, b *command.Seen) int {
		return cmp.Or(cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.User, b.User))
	})
	return all
}

// Run records login activity in the state until ctx is done.
func (s *Service) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.uses.woken:
		}
		if task.Sleep(ctx, activityDelay) != nil {
			return
		}
		s.recordActivity(ctx, s.uses.drain())
	}
}

// recordActivity proposes the given uses. If that fails, the logins are recorded on their next use.
func (s *Service) recordActivity(ctx context.Context, all []*command.Seen) {
	for seen := range slices.Chunk(all, maxActivityBatch) {
		if _, err := s.Propose(ctx, access.Caller{}, command.Type_NOTE_LOGINS, &command.NoteLogins{Seen: seen}, nil); err != nil && ctx.Err() == nil {
			s.Log.Debug("cannot record login activity", "error", err)
		}
	}
}
