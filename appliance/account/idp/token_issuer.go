package idp

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"unicode/utf8"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	defaultClaim = "roles" // as in RFC 9068, 2.2.3.1, and in Entra ID
	maxValue     = 255     // of an audience or a claim's name, in bytes
	maxDocument  = 32 << 10
)

// Issuer returns the token issuer of the caller's tenant, or nil if it has none.
func (s *Tokens) Issuer(c access.Caller) (issuer *command.TokenIssuer, err error) {
	err = s.State.View(func(v *state.View) error {
		t, err := v.Tenant(c.Tenant)
		issuer = t.GetTokenIssuer()
		return err
	})
	return issuer, err
}

// SetIssuer makes the caller's tenant accept an issuer's tokens, instead of any earlier one's. It completes next
// with the defaults, and stores it only if its keys can be read.
func (s *Tokens) SetIssuer(ctx context.Context, c access.Caller, next *command.TokenIssuer) error {
	next.Claim, next.CreatedBy, next.CreatedNs = cmp.Or(next.Claim, defaultClaim), c.Client, s.Now().UnixNano()
	if err := cmp.Or(checkSettings(next), s.checkState(c, next)); err != nil {
		return err
	}
	if err := s.checkKeys(ctx, next); err != nil {
		return err
	}
	if err := s.checkState(c, next); err != nil { // discovery may have changed the issuer
		return err
	}
	facts := map[string]string{"change": "token issuer set"}
	if address, err := url.Parse(next.Issuer); err == nil && address.Host != "" {
		facts["host"] = address.Host
	}
	err := s.proposeIssuer(ctx, c, next, facts)
	if errors.Is(err, problem.New(problem.Exists, "")) {
		return problem.New(problem.Exists, "another tenant accepts this issuer's tokens for this audience").WithField("audience").
			WithAdvice("give each tenant an audience of its own")
	}
	return err
}

// RemoveIssuer makes the caller's tenant refuse all access tokens.
func (s *Tokens) RemoveIssuer(ctx context.Context, c access.Caller) error {
	return s.proposeIssuer(ctx, c, nil, map[string]string{"change": "token issuer removed"})
}

func (s *Tokens) proposeIssuer(ctx context.Context, c access.Caller, next *command.TokenIssuer, facts map[string]string) error {
	e := proposal.Event(c, audit.TenantChange, "token_issuer", "")
	e.Facts = facts
	_, err := s.Propose(ctx, c, command.Type_SET_TOKEN_ISSUER, &command.SetTokenIssuer{Issuer: next}, nil, e)
	return err
}

// isIssuerName reports whether s can be the claim iss, which need not be an address (RFC 7519, 4.1.1).
func isIssuerName(s string) bool { return s != "" && len(s) <= maxURL && IsVisibleASCII(s) }

func checkSettings(n *command.TokenIssuer) error {
	for _, v := range []struct{ field, text string }{{"audience", n.Audience}, {"claim", n.Claim}} {
		if v.text == "" || len(v.text) > maxValue || !IsVisibleASCII(v.text) {
			return problem.New(problem.BadValue, "%s must have 1 to %d visible ASCII characters", v.field, maxValue).WithField(v.field)
		}
	}
	switch {
	case !isIssuerName(n.Issuer):
		return problem.New(problem.BadValue, "issuer must have 1 to %d visible ASCII characters", maxURL).WithField("issuer")
	case n.Keys != "" && n.KeysUrl != "":
		return problem.New(problem.BadValue, "give either keys or keys_url, not both").WithField("keys")
	case len(n.Keys) > maxDocument || len(n.Authority) > maxDocument || !utf8.ValidString(n.Keys+n.Authority):
		return problem.New(problem.BadValue, "keys and authority must be UTF-8 text of at most %d bytes each", maxDocument)
	}
	return cmp.Or(CheckAuthority(n.Authority), CheckRoles("roles", n.Roles))
}

// checkState refuses an issuer whose ID tokens for the console would pass as access tokens.
func (s *Tokens) checkState(c access.Caller, n *command.TokenIssuer) error {
	return s.State.View(func(v *state.View) error {
		p, err := v.Provider(c.Tenant)
		if p.GetIssuer() == n.Issuer && p.GetClient() == n.Audience {
			return problem.New(problem.BadValue, "the audience is the console's client id, so ID tokens would pass as access tokens").
				WithField("audience").WithAdvice("register the API at the identity provider with an audience of its own")
		}
		if errors.Is(err, state.ErrNotFound) {
			return nil
		}
		return err
	})
}

// checkKeys reads the issuer's keys once. If the settings name none, it finds their address.
func (s *Tokens) checkKeys(ctx context.Context, n *command.TokenIssuer) error {
	if n.Keys != "" {
		if _, err := parseKeys([]byte(n.Keys)); err != nil {
			return problem.New(problem.BadValue, "keys cannot be used: %v", err).WithField("keys")
		}
		return nil
	}
	client, err := s.newClient(n)
	if err != nil {
		return err
	}
	if n.KeysUrl == "" {
		if err := discover(ctx, client, n); err != nil {
			return err
		}
	}
	if _, err := ParseURL("keys_url", n.KeysUrl); err != nil {
		return err
	}
	if _, err := fetchKeys(ctx, client, n.KeysUrl); err != nil {
		return problem.New(problem.BadValue, "the issuer's keys cannot be fetched: %v", err).WithField("keys_url")
	}
	return nil
}

// discover sets the address of an issuer's keys from its OpenID Connect discovery document. AD FS gives its access
// tokens another issuer than its ID tokens (MS-OIDCE: access_token_issuer). n may name either, and gets the former.
func discover(ctx context.Context, client *http.Client, n *command.TokenIssuer) error {
	bad := func(format string, args ...any) error {
		return problem.New(problem.BadValue, format, args...).WithField("issuer").
			WithAdvice("check the issuer's address, or name its keys with keys_url or keys")
	}
	address := n.Issuer
	if service, ok := strings.CutSuffix(address, "/adfs/services/trust"); ok { // only a name, by default with http://
		address = strings.Replace(service, "http://", "https://", 1) + "/adfs"
	}
	if _, err := ParseURL("issuer", address); err != nil {
		return err
	}
	body, err := get(ctx, client, strings.TrimSuffix(address, "/")+"/.well-known/openid-configuration")
	if err != nil {
		return bad("the issuer's discovery document cannot be fetched: %v", err)
	}
	var found struct {
		Issuer       string `json:"issuer"`
		AccessTokens string `json:"access_token_issuer"`
		Keys         string `json:"jwks_uri"`
	}
	if json.Unmarshal(body, &found) != nil || found.Keys == "" {
		return bad("the issuer's discovery document is not JSON with a jwks_uri")
	}
	issuer := cmp.Or(found.AccessTokens, found.Issuer)
	if n.Issuer != found.Issuer && n.Issuer != issuer || !isIssuerName(issuer) {
		return bad("the provider calls itself %.200q; the issuer must be exactly that", issuer)
	}
	n.Issuer, n.KeysUrl = issuer, found.Keys
	return nil
}
