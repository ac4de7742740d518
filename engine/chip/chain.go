package chip

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"
)

// maxLinkChecks bounds the signature checks with keys that came with the file and are not trusted yet.
const maxLinkChecks = 24

// chain is the way from a signer to a trust anchor.
type chain struct {
	issuers []*Certificate // the certificates of the key that certified the signer: self-signed, link or reissued
	above   []*Certificate // further link certificates, and the anchors, if the issuers are not anchors themselves
	anchor  *Certificate
}

type chainSearch struct {
	anchors, links []*Certificate
	tried          []*Certificate
}

// findChain looks for a trusted CSCA that certified c, directly or through link certificates.
func findChain(c *Certificate, anchors, links []*Certificate) (chain, error) {
	return (&chainSearch{anchors: anchors, links: links}).from(c)
}

func (s *chainSearch) from(c *Certificate) (chain, error) {
	var found chain
	failure := fmt.Errorf("%w: %q, key %.32X", ErrUnknownCSCA, c.Issuer, c.AuthorityKeyID)
	for _, anchor := range s.anchors {
		if !anchor.mayCertify(c) {
			continue
		}
		if found.anchor != nil && bytes.Equal(found.anchor.keyInfo, anchor.keyInfo) { // most keys have a self-signed and a link certificate
			found.issuers = append(found.issuers, anchor)
		} else if err := c.CheckSignatureFrom(anchor); err == nil {
			found.issuers, found.anchor = append(found.issuers, anchor), anchor
		} else if anchor.hasKeyID(c.AuthorityKeyID) || errors.Is(err, ErrUnsupported) {
			failure = fmt.Errorf("the certificate of %q: %w", c.Subject, err)
		}
	}
	if found.anchor != nil {
		return found, nil
	}
	for _, link := range s.links {
		isLink := link.isCA && !link.hasKeyID(link.AuthorityKeyID)
		if !isLink || !link.mayCertify(c) || slices.Contains(s.tried, link) || len(s.tried) == maxLinkChecks {
			continue
		}
		if s.tried = append(s.tried, link); c.CheckSignatureFrom(link) != nil {
			continue
		}
		if up, err := s.from(link); err == nil {
			return chain{issuers: []*Certificate{link}, above: slices.Concat(up.issuers, up.above), anchor: up.anchor}, nil
		}
	}
	return chain{}, failure
}

// mayCertify selects the CSCAs that are worth trying. A link certificate renews a country's key, and is no way
// to certify another country's.
func (c *Certificate) mayCertify(other *Certificate) bool {
	return c.mayHaveIssued(other.issuer, other.AuthorityKeyID) && c.CheckCSCA() == nil && (!other.isCA || other.Country == c.Country)
}

// checkRevocation reports whether a genuine CRL covers the signer, and fails if one lists any part of the chain.
// The date of a revocation does not matter, because whoever stole a key also chooses the signing time.
func (c chain) checkRevocation(signer *Certificate, anchors Anchors) (checked bool, err error) {
	all := slices.Concat([]*Certificate{signer}, c.issuers, c.above)
	cscas := slices.Concat(anchors.CSCAs, c.issuers, c.above)
	for _, l := range anchors.CRLs {
		revoked := slices.IndexFunc(all, l.revokes)
		if revoked < 0 && (checked || !l.covers(signer)) {
			continue
		}
		if _, err := l.Verify(cscas); err != nil {
			continue
		}
		if revoked >= 0 {
			return true, fmt.Errorf("%w: %q, serial number %X", ErrRevoked, all[revoked].Subject, all[revoked].Serial)
		}
		checked = true
	}
	return checked, nil
}

// checkValidity judges the certificates at the signing time, because a document outlives its signer's
// certificate. Without that time, there must have been a moment when both were valid.
func (c chain) checkValidity(signer *Certificate, signed time.Time) error {
	from, to := signer.NotBefore, signer.NotAfter
	if !signed.IsZero() {
		from, to = signed, signed
	}
	if !signer.validDuring(from, to) {
		return fmt.Errorf("%w: %q was not valid on %s", ErrInvalidSigner, signer.Subject, from.Format(time.DateOnly))
	}
	if !slices.ContainsFunc(c.issuers, func(csca *Certificate) bool { return csca.validDuring(from, to) }) {
		return fmt.Errorf("%w: %q was not valid on %s", ErrInvalidSigner, c.issuers[0].Subject, from.Format(time.DateOnly))
	}
	return nil
}
