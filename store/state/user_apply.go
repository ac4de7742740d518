package state

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	// LoginIdle and LoginLifetime are the idle and the absolute timeout of a login. Ten hours cover a working
	// day.
	LoginIdle     = 15 * time.Minute
	LoginLifetime = 10 * time.Hour
	// MaxLogins limits a user's concurrent logins, allowing for a few browsers. One more ends the oldest.
	MaxLogins = 16
)

// Kinds of deadline for logins and sign-in backoff.
const (
	deadlineLogin   = "login"
	deadlineBackoff = "slow"
)

// sinceSignOut is the version from which a user's row says when they signed out, so that the identity provider's
// session from before does not let anybody in again.
const sinceSignOut = 6

// AuthnOIDC is the authentication method of a login through the tenant's identity provider.
const AuthnOIDC = "oidc"

// LoginExpiry returns when a login expires if it is not used again.
func LoginExpiry(l *command.Login) int64 {
	return min(l.SeenNs+int64(LoginIdle), l.CreatedNs+int64(LoginLifetime))
}

// saveUser creates a user, or replaces the revision that the proposer has read. The proposer authorises the
// change. saveUser only ensures that no update is lost and that names are unique.
func (a *applier) saveUser(p *command.SaveUser) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	u := p.User
	if !rule.IsValidName(u.GetId()) || u.Tenant != a.Tenant || !rule.IsHashOrEmpty(u.Login) || !rule.IsHashOrEmpty(u.External) ||
		!rule.IsHashOrEmpty(u.Link) || (p.Login != nil) != (len(p.Secret) == sha256.Size) || !isValidBranch(u.Branch, u.OwnBranch) {
		return rule.Refuse(Malformed)
	}
	k := table.Key(a.Tenant, u.Id)
	old, err := db.Load[command.User](a, table.Users, k)
	switch {
	case errors.Is(err, ErrNotFound):
		if p.Before != 0 {
			return rule.Refuse(NoUser)
		}
	case err != nil:
		return err
	case old.DeletedNs != 0:
		return rule.Refuse(NoUser)
	case old.Revision != p.Before && a.approved != nil:
		if u = a.rebaseUser(old, u); u == nil {
			return rule.Refuse(UserChanged)
		}
	case old.Revision != p.Before:
		return rule.Refuse(UserChanged)
	}
	for _, name := range []struct{ old, new []byte }{{old.GetLogin(), u.Login}, {old.GetExternal(), u.External}} {
		if err := a.UpdateNameIndex(u.Id, name.old, name.new); err != nil {
			return err
		}
	}
	if err := a.dropLegacyModelStep(u); err != nil {
		return err
	}
	if p.EndLogins || u.DisabledNs != 0 {
		if err := a.endUserLogins(u.Id, nil); err != nil {
			return err
		}
	}
	if p.Login != nil {
		if u.DisabledNs != 0 {
			return rule.Refuse(Malformed)
		}
		if err := a.logIn(u.Id, p); err != nil {
			return err
		}
	}
	if err := a.recordIssuers(old, u); err != nil {
		return err
	}
	if hasNewLink(old, u) {
		a.dropOvertaken(ProposedUser, u.Id)
	}
	u.Revision = a.serial(a.Tenant)
	a.Answer.Id = u.Id
	u.LapsedNs, u.SignedOutNs, u.DeletedNs = old.GetLapsedNs(), old.GetSignedOutNs(), 0
	if rule.IsLegacy(a, sinceProposalLife) || !LosesAuthority(old, u) {
		return a.Store(table.Users, k, u)
	}
	u.LapsedNs = a.MonotonicTime()
	save := func() error { return errors.Join(a.Store(table.Users, k, u), a.dropLapsedProposals()) }
	if p.Login != nil { // the identity provider has taken the role away, which cannot be refused
		return save()
	}
	return a.keepTenantAdmin(save)
}

// rebaseUser applies a promotion or a reset that was held to the user's current row, which every sign-in changes. It returns nil
// if the user has been stopped or promoted since, because the approver has not seen that.
func (a *applier) rebaseUser(now, proposed *command.User) *command.User {
	isReset := a.Events[0].Action == string(audit.UserReset)
	if now.LapsedNs != proposed.LapsedNs || (isReset && !slices.Equal(now.Roles, proposed.Roles)) {
		return nil
	}

	u := proto.CloneOf(now)
	u.Roles = proposed.Roles
	if isReset {
		u.Secrets = proposed.Secrets
		u.DisabledNs = 0
	}
	if isReset || len(proposed.Link) == 0 {
		u.Link = proposed.Link
		u.LinkUntilNs = proposed.LinkUntilNs
	}
	return u
}

// LosesAuthority reports whether a change disables a user or takes a role away. old is nil for a new user.
func LosesAuthority(old, u *command.User) bool {
	return old != nil && (old.DisabledNs == 0 && u.DisabledNs != 0 ||
		slices.ContainsFunc(old.Roles, func(r string) bool { return !slices.Contains(u.Roles, r) }))
}

// UpdateNameIndex moves a user from one blind index to another. Either may be empty.
func (a *applier) UpdateNameIndex(user string, old, now []byte) error {
	if bytes.Equal(old, now) {
		return nil
	}
	if len(now) > 0 {
		k := table.Key(a.Tenant, string(now))
		if a.Get(table.UserNames, k) != nil {
			return rule.Refuse(NameTaken)
		}
		a.Put(table.UserNames, k, []byte(user))
	}
	if len(old) > 0 {
		a.Del(table.UserNames, table.Key(a.Tenant, string(old)))
	}
	return nil
}

// logIn creates or updates a login. Confirming a login that has ended is refused.
func (a *applier) logIn(user string, p *command.SaveUser) error {
	k, l := table.Key(a.Tenant, user, string(p.Secret)), p.Login
	if l.Authn == AuthnOIDC {
		by, err := db.Load[command.Provider](a, table.Providers, table.Key(a.Tenant))
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
		if by == nil || by.CreatedNs != p.ProviderNs { // the provider has changed, so its claims may be stale
			return rule.Refuse(ProviderChanged)
		}
	}
	old, err := db.Load[command.Login](a, table.Logins, k)
	switch {
	case errors.Is(err, ErrNotFound):
		if p.Confirm {
			return rule.Refuse(NoLogin)
		}
		if err := a.evictOldestLogin(user); err != nil {
			return err
		}
		l.DueNs = LoginExpiry(l)
		a.Put(table.Deadlines, loginDeadlineKey(k, l), nil)
	case err != nil:
		return err
	default:
		l.DueNs, l.SeenNs = old.DueNs, max(l.SeenNs, old.SeenNs)
	}
	return a.Store(table.Logins, k, l)
}

// evictOldestLogin ends a user's oldest login if the user has MaxLogins.
func (a *applier) evictOldestLogin(user string) error {
	all, err := a.userLogins(user)
	if err != nil || len(all) < MaxLogins {
		return err
	}
	oldest := slices.MinFunc(all, func(x, y loginRow) int { return int(x.CreatedNs - y.CreatedNs) })
	a.EndLogin(oldest.key, oldest.Login)
	return nil
}

type loginRow struct {
	key []byte
	*command.Login
}

// userLogins returns the logins of a user of the command's tenant, except those that this entry has ended.
func (a *applier) userLogins(user string) (all []loginRow, err error) {
	a.Scan(table.Logins, append(table.Key(a.Tenant, user), 0), nil, func(k, _ []byte) bool {
		if a.Get(table.Logins, k) == nil {
			return true
		}
		var l *command.Login
		if l, err = db.Load[command.Login](a, table.Logins, k); err == nil {
			all = append(all, loginRow{slices.Clone(k), l})
		}
		return err == nil
	})
	return all, err
}

func loginDeadlineKey(row []byte, l *command.Login) []byte {
	return table.Key(table.Uint64Key(uint64(l.DueNs))+deadlineLogin, string(row))
}

// EndLogin deletes the login with key k, and its deadline.
func (a *applier) EndLogin(k []byte, l *command.Login) {
	a.Del(table.Logins, k)
	a.Del(table.Deadlines, loginDeadlineKey(k, l))
}

// endUserLogins ends the user's logins for which the filter meant returns true, or all logins if meant is
// nil.
func (a *applier) endUserLogins(user string, meant func(*command.Login) bool) error {
	all, err := a.userLogins(user)
	for _, l := range all {
		if meant == nil || meant(l.Login) {
			a.EndLogin(l.key, l.Login)
		}
	}
	return err
}

func (a *applier) endLogins(p *command.EndLogins) error {
	if !rule.IsValidName(p.User) || !rule.IsHashOrEmpty(p.Secret) {
		return rule.Refuse(Malformed)
	}
	u, err := db.LoadOptional[command.User](a, table.Users, table.Key(a.Tenant, p.User))
	if err != nil || u == nil {
		return cmp.Or(err, rule.Refuse(NoUser))
	}
	a.Answer.Id = p.User
	if len(u.External) > 0 && !rule.IsLegacy(a, sinceSignOut) {
		u.SignedOutNs = a.MonotonicTime()
		if err := a.Store(table.Users, table.Key(a.Tenant, u.Id), u); err != nil {
			return err
		}
	}
	if len(p.Secret) == 0 {
		return a.endUserLogins(p.User, nil)
	}
	k := table.Key(a.Tenant, p.User, string(p.Secret))
	l, err := db.Load[command.Login](a, table.Logins, k)
	if errors.Is(err, ErrNotFound) {
		a.Events = nil // already ended
		return nil
	}
	if err == nil {
		a.EndLogin(k, l)
	}
	return err
}

// extendLogins extends the logins that are in use. It does not revive one that has ended.
func (a *applier) extendLogins(p *command.NoteLogins) error {
	for _, s := range p.Seen {
		k := table.Key(s.Tenant, s.User, string(s.Secret))
		l, err := db.Load[command.Login](a, table.Logins, k)
		if errors.Is(err, ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if at := min(s.AtNs, a.ProposedAtNs); at > l.SeenNs {
			l.SeenNs = at
			if err := a.Store(table.Logins, k, l); err != nil {
				return err
			}
		}
	}
	return nil
}

// expireLogin ends a login that has timed out. If the login was used in the meantime, it sets a later
// deadline instead, so that each use need not rewrite the deadline row.
func (a *applier) expireLogin(tenant, rest string, n uint64) error {
	k := table.Key(tenant, rest)
	l, err := db.Load[command.Login](a, table.Logins, k)
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if ends := LoginExpiry(l); ends > a.ProposedAtNs {
		l.DueNs = ends
		a.Put(table.Deadlines, loginDeadlineKey(k, l), nil)
		return a.Store(table.Logins, k, l)
	}
	a.Del(table.Logins, k)
	_, err = eventlog.Append(&a.Context, tenant, &command.Event{
		Id:         a.DeriveEventID(n),
		Action:     string(audit.AuthSignout),
		ObjectType: "user",
		ObjectId:   table.SplitKey([]byte(rest), 2)[0],
		Result:     string(audit.OK),
		Reason:     "time_over",
	})
	return err
}

// setSigninBackoff makes every node wait before it accepts another password for a name. It applies to unknown
// names too, so that it does not reveal which users exist.
func (a *applier) setSigninBackoff(p *command.SlowSignin) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	if len(p.Name) != sha256.Size || p.UntilNs <= 0 {
		return rule.Refuse(Malformed)
	}
	k := table.Key(a.Tenant, string(p.Name))
	if until := a.Get(table.SigninBackoffs, k); until != nil {
		a.Del(table.Deadlines, backoffDeadlineKey(k, until))
	}
	until := binary.BigEndian.AppendUint64(nil, uint64(p.UntilNs))
	a.Put(table.SigninBackoffs, k, until)
	a.Put(table.Deadlines, backoffDeadlineKey(k, until), nil)
	return nil
}

func backoffDeadlineKey(row, until []byte) []byte {
	return table.Key(string(until)+deadlineBackoff, string(row))
}

func (a *applier) setProvider(p *command.SetProvider) error {
	return a.keepTenantAdmin(func() error { return a.storeProvider(p) })
}

// storeProvider replaces or removes the tenant's identity provider. Logins through the previous one are ended,
// because the mapping of roles may have changed.
func (a *applier) storeProvider(p *command.SetProvider) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	k := table.Key(a.Tenant)
	switch {
	case p.Provider != nil && (p.Provider.Tenant != a.Tenant || p.Provider.Issuer == "" || p.Provider.Client == ""):
		return rule.Refuse(Malformed)
	case p.Provider == nil && a.Get(table.Providers, k) == nil:
		a.Events = nil // no change, so no audit event
		return nil
	}
	var of []string
	a.Scan(table.Users, table.TenantPrefix(a.Tenant), nil, func(k, _ []byte) bool {
		of = append(of, table.SplitKey(k, 2)[1])
		return true
	})
	for _, user := range of {
		if err := a.endUserLogins(user, func(l *command.Login) bool { return l.Authn == AuthnOIDC }); err != nil {
			return err
		}
	}
	if p.Provider == nil {
		a.Del(table.Providers, k)
		return nil
	}
	return a.Store(table.Providers, k, p.Provider)
}
