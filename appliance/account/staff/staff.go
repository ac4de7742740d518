// Package staff authenticates the people who use the console, as opposed to API clients. It manages their
// accounts, credentials and invitations.
//
// It does no HTTP: console pages pass in what the browser sent and set the cookies it returns. It must never
// store a secret in plain text, and neither a response nor its timing may reveal whether a name exists.
package staff

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/secure/precis"
	"golang.org/x/text/unicode/norm"
	"golang.org/x/time/rate"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

const (
	// StepUpTTL is how long step-up authentication with a code or passkey stays valid.
	StepUpTTL = 5 * time.Minute
	// failureDelay is how long every failed sign-in takes, whatever was wrong. It exceeds the time to hash a
	// password, but is tolerable after a typo.
	failureDelay = time.Second
	// deniedBurst is the number of failed sign-ins that get an audit event each. After that, one per second
	// is recorded, so that unauthenticated callers cannot fill the audit log.
	deniedBurst = 30
)

// Console paths that a browser reaches from another site.
const (
	LinkPath     = "/console/invite/" // followed by the invitation token
	ProviderPath = "/console/provider"
	LogoutPath   = ProviderPath + "/logout" // where the identity provider reports a sign-out
	DemoPath     = "/console/demo"
)

// Config configures a Service. Zero fields take the defaults in parentheses.
type Config struct {
	proposal.Backend
	Allow   egress.Networks // networks a provider may be in (the default of Dialer)
	Proxies egress.Proxies
	Dialer  egress.Dialer
	Pause   time.Duration // duration of a failed sign-in (1 s)
	// DemoSecret opens the demo sign-in. It is empty unless the node runs as a demo.
	DemoSecret string
}

// Service authenticates and manages console users. It is safe for concurrent use.
type Service struct {
	Config
	hashes    *hashLimiter
	backoff   *backoffTable
	denied    *rate.Limiter // limits audit events for failed sign-ins
	uses      *loginActivity
	providers *providerCache
}

// New returns a Service. The caller must also start Run.
func New(c Config) *Service {
	if c.Pause == 0 {
		c.Pause = failureDelay
	}
	return &Service{Config: c, hashes: newHashLimiter(), backoff: &backoffTable{}, denied: rate.NewLimiter(1, deniedBurst), uses: newLoginActivity(),
		providers: &providerCache{asking: make(chan struct{}, maxProviderRequests)}}
}

// Visitor describes a browser request whose user may not be authenticated yet.
type Visitor struct {
	access.Caller        // caller data taken from the request
	Address       string // source address, without a port
	Origin        string // console origin as the browser sees it: https://idv.bank.example:8443
	Device        string // device cookie from an earlier sign-in; may be empty
}

// SignInResult holds the cookies for a browser after a successful sign-in.
type SignInResult struct {
	Cookie string // session cookie
	Device string // kept for DeviceTTL; exempts its owner from backoff caused by an attacker
	Unset  bool   // see Login.Unset
	// Recovered is true if a recovery code was used; the user may have lost their phone.
	Recovered bool
}

// tenant returns a tenant's row. An empty id means the first tenant, created at setup.
func (s *Service) tenant(id string) (*command.Tenant, error) {
	var t *command.Tenant
	err := s.State.View(func(v *state.View) (err error) {
		if id != "" {
			t, err = v.Tenant(id)
			return err
		}
		all, err := v.Tenants()
		all = slices.DeleteFunc(all, func(t *command.Tenant) bool { return t.Imported != nil }) // its id may be older
		if err == nil && len(all) == 0 {
			err = state.ErrNotFound
		}
		if err == nil {
			t = all[0]
		}
		return err
	})
	return t, err
}

// ActorName returns the name of one of the tenant's users or API clients, or "" for any other actor.
func (s *Service) ActorName(tenant, actor string) (name string) {
	if id.Check(id.User, actor) == nil {
		if name = s.Name(tenant, actor); name == actor { // a user of another tenant
			return ""
		}
		return name
	}
	_ = s.State.View(func(v *state.View) error { // without a name, the caller still has the ID
		c, err := v.Client(tenant, actor)
		name = c.GetName()
		return err
	})
	return name
}

// maxName is the maximum length in bytes, as for other names in the API.
const maxName = 128

// checkName validates and normalises a display name. Any single line of text is allowed.
func checkName(field, name string) (string, error) {
	name = strings.TrimSpace(norm.NFC.String(name))
	if len(name) > maxName || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }) {
		return "", problem.New(problem.BadValue, "%s must be one line of at most %d bytes", field, maxName).WithField(field)
	}
	return name, nil
}

// checkLogin returns the canonical form of a login name: letters, digits and symbols without spaces, such as
// anna.meyer or anna@bank.example (RFC 8265, UsernameCaseMapped).
func checkLogin(name string) (string, error) {
	kept, err := precis.UsernameCaseMapped.String(strings.TrimSpace(name))
	if err != nil || len(kept) > maxName {
		return "", problem.New(problem.BadValue,
			"a login name may contain letters, digits and symbols, no spaces, and at most %d bytes: for example anna.meyer",
			maxName).WithField("login")
	}
	return kept, nil
}

// normaliseLogin is like checkLogin for a name typed at sign-in. An invalid name becomes "", which matches
// nobody.
func normaliseLogin(name string) string {
	kept, err := checkLogin(name)
	if err != nil {
		return ""
	}
	return kept
}
