// Package staff authenticates the people who use the console, as opposed to API clients. It manages their
// accounts, credentials and invitations.
//
// It does no HTTP: console pages pass in what the browser sent and set the cookies it returns. It must never
// store a secret in plain text, and neither a response nor its timing may reveal whether a name exists.
package staff

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/command"
	"gatehouse/store/keys"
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

// Cluster provides the read barrier that precedes reading the state for a caller.
type Cluster interface{ Read(context.Context) error }

// Config configures a Service. Zero fields take the defaults in parentheses.
type Config struct {
	*proposal.Proposer
	Cluster Cluster
	State   *state.State
	Keys    *keys.Store
	Log     *slog.Logger
	Allow   egress.Networks // networks a provider may be in (egress.PrivateNetworks)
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
	if c.Allow == nil {
		c.Allow = egress.PrivateNetworks()
	}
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
