package staff

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"gatehouse/appliance/account/idp"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// ProviderFinding is something that a check found wrong with a provider's settings.
type ProviderFinding struct {
	Field   string // the setting to look at
	Text    string
	Warning bool // a sign-in may work nevertheless
}

// ProviderFindings holds the result of a check.
type ProviderFindings []ProviderFinding

// Passed reports whether the check found nothing that prevents a sign-in.
func (all ProviderFindings) Passed() bool {
	return !slices.ContainsFunc(all, func(f ProviderFinding) bool { return !f.Warning })
}

// CheckProvider tries a provider's settings from this node without storing them: discovery, signing keys, clock,
// scopes and the client's secret. Only a real sign-in shows whether the redirect address and the groups are right.
func (s *Service) CheckProvider(ctx context.Context, c access.Caller, n ProviderSettings, origin string,
	idem *proposal.Idempotency) (ProviderFindings, error) {
	row, err := s.providerRow(c, n)
	if err != nil {
		return nil, err
	}
	t, err := s.tenant(c.Tenant)
	if err != nil {
		return nil, err
	}
	one, err := s.newProvider(t, row)
	if err != nil {
		return nil, err
	}
	if err := s.recordCheck(ctx, c, row, idem); err != nil {
		return nil, err
	}
	done, err := s.providers.acquire()
	if err != nil {
		return nil, err
	}
	defer done()
	asking, cancel := context.WithTimeout(one.transport.ClientContext(ctx), 2*idp.Timeout) // all requests together must fit into the caller's
	defer cancel()
	if one.Provider, err = oidc.NewProvider(asking, row.Issuer); err != nil {
		return ProviderFindings{one.discoveryFinding(err)}, ctx.Err()
	}
	return slices.Concat(one.checkDocument(asking), one.checkClient(asking, origin+ProviderPath)), ctx.Err()
}

// recordCheck writes the audit event of a check, before the node connects to anything.
func (s *Service) recordCheck(ctx context.Context, c access.Caller, row *command.Provider, idem *proposal.Idempotency) error {
	e := proposal.Event(c, audit.ProviderTest, "provider", "")
	e.Facts = map[string]string{"host": issuerHost(row)}
	a, err := s.Propose(ctx, c, command.Type_RECORD, nil, idem, e)
	if err == nil && a.Replay != nil { // results are not stored, so a repeated request connects again
		err = s.Record(ctx, c, e)
	}
	return err
}

// discoveryFinding explains why the discovery document could not be used. It never quotes a response's body.
func (p *provider) discoveryFinding(err error) ProviderFinding {
	var other *oidc.IssuerMismatchError
	if errors.As(err, &other) {
		return ProviderFinding{Field: "issuer", Text: fmt.Sprintf("the provider calls itself %.200q; the issuer must be exactly that", other.Discovered)}
	}
	if f, found := connectionFinding(err); found {
		return f
	}
	return ProviderFinding{Field: "issuer", Text: fmt.Sprintf("there is no OpenID Connect discovery document at %s/.well-known/openid-configuration",
		strings.TrimSuffix(p.row.Issuer, "/"))}
}

// connectionFinding explains err if it means that no response arrived.
func connectionFinding(err error) (f ProviderFinding, found bool) {
	var request *url.Error
	if !errors.As(err, &request) {
		return f, false
	}
	if untrusted := (*tls.CertificateVerificationError)(nil); errors.As(err, &untrusted) {
		return ProviderFinding{Field: "authority",
			Text: fmt.Sprintf("the node does not trust the provider's certificate (%v); if the bank's own CA issued it, add that CA", untrusted.Err)}, true
	}
	f = ProviderFinding{Field: "issuer", Text: fmt.Sprintf("the node gets no answer from %.200s: %v", request.URL, request.Err)}
	if errors.Is(err, egress.ErrForbidden) {
		f.Text += "; " + idp.ForbiddenAdvice
	}
	return f, true
}

// checkDocument compares the settings with the discovery document, and fetches the signing keys.
func (p *provider) checkDocument(ctx context.Context) (all ProviderFindings) {
	var says struct {
		Keys   string   `json:"jwks_uri"`
		Scopes []string `json:"scopes_supported"`
		Modes  []string `json:"response_modes_supported"`
	}
	if p.Claims(&says) != nil || says.Keys == "" || p.Endpoint().AuthURL == "" {
		return ProviderFindings{{Field: "issuer", Text: "the discovery document lacks jwks_uri or authorization_endpoint"}}
	}
	if off := p.transport.Skew().Abs(); off > skewAllowed {
		all = append(all, ProviderFinding{"issuer", fmt.Sprintf("the clocks of this node and of the provider differ by %v", off.Round(time.Second)), true})
	}
	for _, scope := range p.row.Scopes {
		if len(says.Scopes) > 0 && !slices.Contains(says.Scopes, scope) { // a provider need not list all
			all = append(all, ProviderFinding{"scopes", fmt.Sprintf("the provider does not list the scope %q", scope), true})
		}
	}
	if p.row.FormPost && len(says.Modes) > 0 && !slices.Contains(says.Modes, "form_post") {
		all = append(all, ProviderFinding{"form_post", "the provider does not list the response mode form_post", true})
	}
	if err := p.fetchKeys(ctx, says.Keys); err != nil {
		f, found := connectionFinding(err)
		if !found {
			f = ProviderFinding{Field: "issuer", Text: fmt.Sprintf("there are no signing keys at %.200s", says.Keys)}
		}
		all = append(all, f)
	}
	return all
}

func (p *provider) fetchKeys(ctx context.Context, address string) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	answer, err := p.transport.Client().Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	var set struct{ Keys []json.RawMessage }
	if json.NewDecoder(answer.Body).Decode(&set) != nil || len(set.Keys) == 0 {
		return errors.New("the key set is empty")
	}
	return nil
}

// checkClient redeems an invented code. A provider that accepts the client and its secret then complains about
// the code, and otherwise about the client (RFC 6749, 5.2).
func (p *provider) checkClient(ctx context.Context, back string) ProviderFindings {
	var codes []string
	config := p.oauthConfig(back)
	// The library's own fallback from the header to the form would report only the second answer.
	for _, style := range []oauth2.AuthStyle{oauth2.AuthStyleInHeader, oauth2.AuthStyleInParams} {
		config.Endpoint.AuthStyle = style
		_, err := config.Exchange(ctx, rand.Text(), oauth2.VerifierOption(oauth2.GenerateVerifier()))
		if f, found := connectionFinding(err); found {
			return ProviderFindings{f}
		}
		var answer *oauth2.RetrieveError
		if errors.As(err, &answer) {
			if answer.ErrorCode == "invalid_grant" {
				return nil
			}
			codes = append(codes, answer.ErrorCode)
		}
	}
	if !slices.Contains(codes, "invalid_client") && !slices.Contains(codes, "unauthorized_client") {
		return ProviderFindings{{"secret", "the provider's answer does not show whether it accepts the client and its secret", true}}
	}
	if p.secret == "" {
		return ProviderFindings{{Field: "secret", Text: fmt.Sprintf("the provider does not know the client %q, or needs its secret", p.row.Client)}}
	}
	return ProviderFindings{{Field: "secret", Text: fmt.Sprintf("the provider does not know the client %q, or the secret is wrong", p.row.Client)}}
}

// checkWayBack refuses a change of the provider if a mistake in it would leave no administrator who can sign in
// and correct it. A caller who did not come through the provider is such an administrator.
func (s *Service) checkWayBack(ctx context.Context, c access.Caller) error {
	if c.Authn != access.ByProvider {
		return nil
	}
	if found, err := s.HasLocalAdmin(ctx, c); found || err != nil {
		return err
	}
	return problem.New(problem.Forbidden, "every administrator signs in through the provider, so a mistake here would lock everybody out").
		WithHeading("Nothing was changed").
		WithAdvice("first invite an administrator under Settings → Staff and roles, and have them choose a password or a passkey")
}

// HasLocalAdmin reports whether an administrator of the caller's tenant can sign in without the provider.
func (s *Service) HasLocalAdmin(ctx context.Context, c access.Caller) (bool, error) {
	const batch = 500
	isLocalAdmin := func(u *User) bool {
		return len(u.External) == 0 && u.State == IsActive && slices.Contains(u.Roles, string(access.TenantAdmin))
	}
	for after := ""; ; {
		users, err := s.Users(ctx, c, after, batch)
		if found := slices.ContainsFunc(users, isLocalAdmin); err != nil || found || len(users) < batch {
			return found, err
		}
		after = users[batch-1].Id
	}
}
