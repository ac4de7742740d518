package idp

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"

	"gatehouse/appliance/base/access"
	"gatehouse/store/command"
)

const (
	// maxSubject is the limit of OpenID Connect Core 1.0, section 2, in bytes.
	maxSubject = 255
	// maxClientName is the API's limit for a client's name, in bytes.
	maxClientName = 128
	// clockSkew is by how much the issuer's clock may be ahead. A token's expiry gets no such allowance.
	clockSkew = time.Minute
)

// algorithms returns the accepted signature algorithms. They are all asymmetric: with HMAC, anybody could sign
// with the issuer's public key.
func algorithms() []jose.SignatureAlgorithm {
	return []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA}
}

// token is a parsed JWT. Its claims mean nothing until keyCache.verify has accepted it.
type token struct {
	jwt.Claims
	all    map[string]any
	signed *jose.JSONWebSignature
}

// parseToken parses a token without verifying it. The decoder is case-sensitive and refuses duplicate claims.
func parseToken(text string) (*token, error) {
	signed, err := jose.ParseSignedCompact(text, algorithms())
	if other := (*jose.ErrUnexpectedSignatureAlgorithm)(nil); errors.As(err, &other) {
		return nil, invalid("the access token's algorithm %.20q is not accepted", other.Got).
			WithAdvice("have the identity provider sign with RSA, ECDSA or Ed25519")
	}
	if err != nil {
		return nil, invalid("the access token is not a signed JWT").WithAdvice("send it whole; encrypted and opaque tokens are not supported")
	}
	t, payload := &token{signed: signed}, signed.UnsafePayloadWithoutVerification()
	if json.Unmarshal(payload, &t.Claims) != nil || json.Unmarshal(payload, &t.all) != nil {
		return nil, invalid("the access token's claims are malformed")
	}
	return t, nil
}

func (t *token) header() jose.Header { return t.signed.Signatures[0].Protected }

// text returns a claim that is a string, or "".
func (t *token) text(claim string) string {
	s, _ := t.all[claim].(string)
	return s
}

// validate checks the claims of a verified token, other than its issuer and audience.
func (t *token) validate(now time.Time, conn *tls.ConnectionState) error {
	switch subject := t.subject(); {
	case !t.isAccessToken():
		return invalid("the token is not an access token").WithAdvice("send access_token, not id_token or refresh_token")
	case t.Expiry == nil:
		return invalid("the access token has no expiry (exp)")
	case !now.Before(t.Expiry.Time()):
		return invalid("the access token expired at %s", t.Expiry.Time().UTC().Format(time.RFC3339))
	case t.NotBefore.Time().After(now.Add(clockSkew)), t.IssuedAt.Time().After(now.Add(clockSkew)):
		return invalid("the access token is not valid yet").WithAdvice("compare the clocks of this node and of the identity provider")
	case subject == "" || len(subject) > maxSubject || !isOneLine(subject):
		return invalid("the access token's subject (sub) must be one line of 1 to %d bytes", maxSubject)
	case !t.isHeldBy(conn):
		return invalid("the access token is bound to a key (cnf) that this connection has not proved").
			WithAdvice("send it with the client certificate that it was issued for; DPoP is not supported")
	}
	return nil
}

// isAccessToken reports whether nothing marks the token as another kind. RFC 9068 marks access tokens by their
// header, but most providers do not follow it, and mark the kinds by claims of their own.
func (t *token) isAccessToken() bool {
	header, _ := t.header().ExtraHeaders[jose.HeaderType].(string)
	header = strings.TrimPrefix(strings.ToLower(header), "application/")
	typ, use := strings.ToLower(t.text("typ")), t.text("token_use") // typ is Keycloak's
	marked := header == "at+jwt" || typ == "bearer" || use == "access"
	return slices.Contains([]string{"", "jwt", "at+jwt"}, header) && (typ == "" || typ == "bearer") && (use == "" || use == "access") &&
		t.all["at_hash"] == nil && t.all["c_hash"] == nil && // only ID tokens have these
		(t.all["nonce"] == nil || marked) // an ID token from the code flow may have no other mark
}

// isHeldBy reports whether the token is bound to nothing, or to the connection's client certificate (RFC 8705).
func (t *token) isHeldBy(conn *tls.ConnectionState) bool {
	if t.all["cnf"] == nil {
		return true
	}
	if conn == nil || len(conn.PeerCertificates) == 0 {
		return false
	}
	binding, _ := t.all["cnf"].(map[string]any)
	sum := sha256.Sum256(conn.PeerCertificates[0].Raw)
	return binding["x5t#S256"] == base64.RawURLEncoding.EncodeToString(sum[:])
}

// application returns the id of the OAuth2 client that got the token, from the claim of RFC 9068, of OpenID
// Connect or of AD FS.
func (t *token) application() string {
	return cmp.Or(t.text("client_id"), t.text("azp"), t.text("appid"))
}

// subject returns who the token was issued to. Some providers omit sub for client credentials.
func (t *token) subject() string { return cmp.Or(t.Subject, t.application()) }

// clientName returns the name under which lists show the token's client.
func (t *token) clientName() string {
	name := t.application()
	if name == "" || !isOneLine(name) {
		name = t.subject()
	}
	return strings.ToValidUTF8(name[:min(len(name), maxClientName)], "")
}

func isOneLine(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

// roles returns the roles that the issuer's mapping gives the token.
func (t *token) roles(issuer *command.TokenIssuer) (roles []access.Role) {
	values := claimValues(issuer.Claim, lookUp(t.all, issuer.Claim))
	for _, m := range issuer.Roles {
		if r := access.Role(m.Role); slices.Contains(values, m.Name) && r != access.PlatformAdmin && !slices.Contains(roles, r) {
			roles = append(roles, r)
		}
	}
	return roles
}

// lookUp returns the claim at a path such as realm_access.roles. A name may contain dots itself, as URIs do.
func lookUp(claims map[string]any, path string) any {
	if v, ok := claims[path]; ok {
		return v
	}
	for i := range len(path) {
		if inner, ok := claims[path[:i]].(map[string]any); ok && path[i] == '.' {
			if v := lookUp(inner, path[i+1:]); v != nil {
				return v
			}
		}
	}
	return nil
}

// claimValues returns the strings in a claim. Only scopes are separated by spaces (RFC 6749, 3.3): in any other
// claim, "Not Admins" must not count as "Admins".
func claimValues(name string, claim any) (values []string) {
	switch claim := claim.(type) {
	case string:
		if name == "scope" || name == "scp" {
			return strings.Fields(claim)
		}
		return []string{claim}
	case []any:
		for _, v := range claim {
			if s, ok := v.(string); ok {
				values = append(values, s)
			}
		}
	}
	return values
}
