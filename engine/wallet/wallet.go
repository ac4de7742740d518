// Package wallet verifies the EU's person identification data (PID) as a wallet presents it: an SD-JWT VC (RFC 9901) with a Token
// Status List, over OpenID4VP 1.0 in the profile HAIP 1.0.
//
// It must never open a connection, whatever address a token names. The caller brings the anchors and the status lists.
package wallet

import (
	"crypto/x509"
	"errors"
	"fmt"
	"regexp"
	"time"
)

// Fault says why a presentation proves nobody.
type Fault string

// Faults that an honest wallet can have. Its holder should use another document.
const (
	Unreadable Fault = "failed"
	OtherType  Fault = "other_type"
	Expired    Fault = "expired"
	Incomplete Fault = "incomplete" // the name or the date of birth is missing
	// UnknownIssuer includes a signer whose certificate has expired. Wallets may ignore which issuers a request names.
	UnknownIssuer Fault = "unknown_issuer"
)

// Faults that suggest a forgery or a theft.
const (
	Forged       Fault = "forged"
	OtherKey     Fault = "other_key"     // the credential's own key has not signed the presentation
	OtherRequest Fault = "other_request" // it was made for another verifier or another nonce
)

// IsInnocent reports whether f is a fault that an honest wallet can have.
func (f Fault) IsInnocent() bool {
	switch f {
	case Unreadable, OtherType, Expired, Incomplete, UnknownIssuer:
		return true
	}
	return false
}

// Presentation is a wallet's answer with all that it must fit, so that it can be verified again. Its JSON form is stored.
type Presentation struct {
	Token      string    `json:"sd_jwt"`
	Audience   string    `json:"audience"`
	Nonce      string    `json:"nonce"`
	Attributes []string  `json:"attributes"` // those that were asked for
	Received   time.Time `json:"received_at"`
}

// Result is what Verify has found.
type Result struct {
	// Fault is empty if all holds but the status, which CheckStatus tells. Problem explains it, and quotes nothing of the person.
	Fault   Fault
	Problem string
	// Person is what the credential claims. It is proven only if there is no fault.
	Person Person
	// Signer and Anchor are nil unless the issuer is trusted.
	Signer, Anchor *x509.Certificate
	// Status is zero if the credential names no status list.
	Status StatusEntry
	// IsShortLived means that it expires too soon to need one.
	IsShortLived bool
}

const (
	credentialType = "dc+sd-jwt"
	// shortLife is the validity up to which the EU's Architecture and Reference Framework asks for no revocation.
	shortLife = 24 * time.Hour
	// clockSkew is how far the clock of a phone or an issuer may differ from ours. The nonce, not the time, makes an answer fresh.
	clockSkew = 15 * time.Minute
)

// pidType matches the type of the PID rulebook, and the domestic types that extend it.
var pidType = regexp.MustCompile(`^urn:eudi:pid:([a-z]{2}:)?1$`)

// Verify checks a presentation as of its arrival. If the issuer is trusted, a fault that suggests a forgery comes before any other.
func Verify(p Presentation, anchors []*x509.Certificate) Result {
	var r Result
	if fault, err := r.check(p, anchors); err != nil {
		r.Fault, r.Problem = fault, err.Error()
	}
	return r
}

func (r *Result) check(p Presentation, anchors []*x509.Certificate) (Fault, error) {
	s, err := parseSDJWT(p.Token)
	if err != nil {
		return Unreadable, err
	}
	claims, undisclosable := s.disclose()
	r.Person = personOf(claims, p.Attributes)

	signer, anchor, err := s.issued.findSigner(anchors, p.Received)
	if err != nil {
		return UnknownIssuer, err
	}
	if err := s.issued.verify(signer.PublicKey); err != nil {
		return Forged, errors.New("the issuer has not signed this credential")
	}
	if undisclosable != nil {
		return Forged, undisclosable
	}
	r.Signer, r.Anchor = signer, anchor

	binding, err := s.openKeyBinding()
	switch {
	case err != nil:
		return OtherKey, err
	case binding.text("aud") != p.Audience:
		return OtherRequest, errors.New("the presentation was made for another verifier")
	case binding.text("nonce") != p.Nonce:
		return OtherRequest, errors.New("the presentation answers another request's nonce")
	case binding.time("iat").Sub(p.Received).Abs() > clockSkew:
		return Unreadable, errors.New("the wallet's clock is wrong")
	}
	return r.checkCredential(s.issued, p.Received)
}

// checkCredential reads only the claims that are always visible, because the holder can withhold the others.
func (r *Result) checkCredential(t *token, now time.Time) (Fault, error) {
	from, until := t.claims.time("nbf"), t.claims.time("exp")
	switch {
	case t.header.Type != credentialType || !pidType.MatchString(t.claims.text("vct")):
		return OtherType, errors.New("the credential is no PID")
	case until.IsZero():
		return Expired, errors.New("the credential names no expiry")
	case !now.Before(until):
		return Expired, errors.New("the credential has expired")
	case from.After(now.Add(clockSkew)):
		return Expired, errors.New("the credential is not valid yet")
	}
	if missing := r.Person.missing(); missing != "" {
		return Incomplete, fmt.Errorf("the wallet has not disclosed a usable %s", missing)
	}

	entry := t.claims.object("status").object("status_list")
	if index, ok := entry.integer("idx"); ok && index >= 0 {
		r.Status = StatusEntry{URI: entry.text("uri"), Index: index}
	}
	if from.IsZero() {
		from = t.claims.time("iat")
	}
	r.IsShortLived = t.claims["status"] == nil && until.Sub(from) <= shortLife
	return "", nil
}

// Claimed returns what a presentation says of its holder, without checking anything.
func (p Presentation) Claimed() Person {
	s, err := parseSDJWT(p.Token)
	if err != nil {
		return Person{}
	}
	claims, _ := s.disclose() // Verify reports that
	return personOf(claims, p.Attributes)
}

// CountryOf returns the two letters of the state to which an anchor belongs, or "". That state is the issuer, whatever a
// credential says, so that no state can speak for another's citizens.
func CountryOf(anchor *x509.Certificate) string {
	if anchor == nil || len(anchor.Subject.Country) != 1 {
		return ""
	}
	return anchor.Subject.Country[0]
}
