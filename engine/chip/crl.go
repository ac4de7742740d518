package chip

import (
	"fmt"
	"time"
)

const maxCRLSize = 8 << 20

// CRL is a CSCA's certificate revocation list.
type CRL struct {
	Raw                    []byte // DER
	Issuer, Country        string
	ThisUpdate, NextUpdate time.Time // NextUpdate is zero if the list does not say

	signed  signed
	issuer  name
	keyID   []byte
	serials map[string]bool
}

// ParseCRL reads a CRL in DER or PEM. It checks no signature: see Verify.
func ParseCRL(b []byte) (*CRL, error) {
	b, err := decodePEM(b, maxCRLSize)
	if err != nil {
		return nil, fmt.Errorf("CRL: %w", err)
	}
	l := &CRL{Raw: b, serials: map[string]bool{}}
	var e *element
	l.signed, e = newReader(b).last(tagSequence).signed()
	e.skip(tagInteger) // version
	if e.signatureAlgorithm() != l.signed.algorithm {
		e.fail("it names two signature algorithms")
	}
	l.issuer = e.name()
	l.Issuer, l.Country, l.ThisUpdate = l.issuer.text, l.issuer.country, e.time()
	if e.at(tagUTCTime) || e.at(tagGeneralizedTime) {
		l.NextUpdate = e.time()
	}
	if e.at(tagSequence) {
		for entries := e.next(); entries.more(); {
			l.serials[string(entries.read(tagSequence).unsigned().Bytes())] = true
		}
	}
	if e.more() {
		e.last(0xa0).extensions(func(oid string, _ bool, value *element) {
			if oid == "2.5.29.35" {
				l.keyID = value.authorityKeyID()
			}
		})
	}
	if *e.err != nil {
		return nil, fmt.Errorf("CRL: %w", *e.err)
	}
	return l, nil
}

// Len returns the number of revoked certificates.
func (l *CRL) Len() int { return len(l.serials) }

// Verify returns the CSCA that signed the list.
func (l *CRL) Verify(cscas []*Certificate) (*Certificate, error) {
	failure := fmt.Errorf("%w: import the certificate of %q first", ErrUnknownCSCA, l.Issuer)
	for _, c := range cscas {
		if c.Country != l.Country || !c.mayHaveIssued(l.issuer, l.keyID) || c.CheckCSCA() != nil || !c.allows(usageCRL) {
			continue
		}
		if err := l.signed.check(c); err == nil {
			return c, nil
		} else if c.hasKeyID(l.keyID) {
			failure = err
		}
	}
	return nil, fmt.Errorf("CRL: %w", failure)
}

// covers reports whether the list speaks for the issuer of c. A CSCA keeps one list across changes of its key
// and name, so for a signer the country decides. China, Hong Kong and Macao share a country code, but not
// their serial numbers; and the small serial numbers of CSCAs recur under every name.
func (l *CRL) covers(c *Certificate) bool {
	return l.issuer.equal(c.issuer) || l.Country == c.issuer.country && l.Country != "CN" && !c.isCA
}

func (l *CRL) revokes(c *Certificate) bool { return l.covers(c) && l.serials[string(c.Serial.Bytes())] }
