package chip

import (
	"bytes"
	"crypto"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"math/big"
	"slices"
	"time"
)

const (
	maxCertificateSize = 64 << 10

	// Bits of the first byte of the key usage.
	usageSign        = 0x80
	usageCertificate = 0x04
	usageCRL         = 0x02

	oidListSigner = "2.23.136.1.1.3"
	oidAnyPurpose = "2.5.29.37.0"
)

// Certificate is an X.509 certificate. It has its own parser because crypto/x509 refuses explicit curve
// parameters, negative serial numbers and other traits of a quarter of the real CSCAs.
type Certificate struct {
	Raw                   []byte // DER
	Subject, Issuer       string
	Country               string // of the subject, in upper case
	Serial                *big.Int
	NotBefore, NotAfter   time.Time
	KeyID, AuthorityKeyID []byte
	Algorithm             string // of the key, such as "RSA 4096" or "ECDSA brainpoolP384r1"

	signed          signed
	subject, issuer name
	keyInfo         []byte
	key             publicKey
	isCA            bool
	hasConstraints  bool
	usage           byte
	hasUsage        bool
	purposes        []string
	unknownCritical string
}

// ParseCertificate reads one certificate in DER or PEM. It checks no signature.
func ParseCertificate(b []byte) (*Certificate, error) {
	b, err := decodePEM(b, maxCertificateSize)
	if err != nil {
		return nil, fmt.Errorf("certificate: %w", err)
	}
	c, err := parseCertificate(b)
	if err != nil {
		return nil, fmt.Errorf("certificate: %w", err)
	}
	return c, nil
}

// decodePEM returns the content of a PEM file, and any other file as it is.
func decodePEM(b []byte, limit int) ([]byte, error) {
	if len(b) > limit {
		return nil, malformed("the file has %d bytes; the limit is %d", len(b), limit)
	}
	if len(b) > 1 && b[0] == tagSequence && b[1] >= 0x80 {
		return b, nil
	}
	block, rest := pem.Decode(b)
	if block == nil && bytes.HasPrefix(b, []byte{tagSequence}) {
		return b, nil
	} else if block == nil {
		return nil, malformed("the file is neither DER nor PEM in ASCII")
	}
	if second, _ := pem.Decode(rest); second != nil {
		return nil, malformed("the file holds several PEM blocks; save each in a file of its own")
	}
	return block.Bytes, nil
}

// parseCertificate returns what it could read even with an error, so that a defect can be named.
func parseCertificate(b []byte) (*Certificate, error) {
	c := &Certificate{Raw: b}
	file := newReader(b)
	if len(b) > maxCertificateSize {
		file.fail("a certificate has %d bytes", len(b))
	}
	var e *element
	c.signed, e = file.last(tagSequence).signed()
	e.skip(0xa0) // version
	c.Serial = e.unsigned()
	if e.signatureAlgorithm() != c.signed.algorithm {
		c.signed.algorithm = algorithm{unknown: "a certificate that names two signature algorithms"}
	}
	c.issuer = e.name()
	validity := e.read(tagSequence)
	c.NotBefore, c.NotAfter = validity.time(), validity.time()
	c.subject = e.name()
	c.keyInfo = e.read(tagSequence).raw
	c.key = parseKey(c.keyInfo)
	c.Subject, c.Issuer, c.Country, c.Algorithm = c.subject.text, c.issuer.text, c.subject.country, c.key.String()
	e.skip(0x81) // unique identifiers
	e.skip(0x82)
	if e.more() {
		e.last(0xa3).extensions(c.addExtension)
	}
	return c, *e.err
}

func (e *element) boolean() bool { return e.at(tagBoolean) && !bytes.Equal(e.next().rest, []byte{0}) }

func (e *element) extensions(add func(oid string, critical bool, value *element)) {
	for list := e.last(tagSequence); list.more(); {
		extension := list.read(tagSequence)
		add(extension.oid(), extension.boolean(), extension.last(tagOctets))
	}
}

func (e *element) authorityKeyID() []byte {
	if id := e.read(tagSequence); id.at(0x80) {
		return id.next().rest
	}
	return nil
}

func (c *Certificate) addExtension(oid string, critical bool, value *element) {
	switch oid {
	case "2.5.29.14":
		c.KeyID = value.octets()
	case "2.5.29.35":
		c.AuthorityKeyID = value.authorityKeyID()
	case "2.5.29.19":
		c.hasConstraints, c.isCA = true, value.read(tagSequence).boolean()
	case "2.5.29.15":
		c.hasUsage = true
		if b := value.read(tagBits).rest; len(b) > 1 {
			c.usage = b[1]
		}
	case "2.5.29.37":
		for list := value.read(tagSequence); list.more(); {
			c.purposes = append(c.purposes, list.oid())
		}
	case "2.5.29.16", "2.5.29.17", "2.5.29.18", "2.5.29.31", "2.5.29.32", "2.23.136.1.1.6.1", "2.23.136.1.1.6.2", "2.16.840.1.113730.1.1":
		// These are not evaluated: key usage period, alternative names, CRL locations, policies, name change,
		// document types and Netscape's certificate type.
	default:
		if critical {
			c.unknownCritical = oid
		}
	}
}

// Fingerprint returns the SHA-256 of the certificate in hexadecimal.
func (c *Certificate) Fingerprint() string { return hex.EncodeToString(digest(crypto.SHA256, c.Raw)) }

// CheckSignatureFrom checks that the issuer's key signed the certificate, and nothing else.
func (c *Certificate) CheckSignatureFrom(issuer *Certificate) error { return c.signed.check(issuer) }

// CheckCSCA returns why the certificate cannot be a trust anchor, or nil. An expired CSCA still can, for
// what was signed in its time.
func (c *Certificate) CheckCSCA() error {
	switch {
	case c.hasConstraints && !c.isCA:
		return fmt.Errorf("%w: the basic constraints say that it is no CA", ErrInvalidSigner)
	case !c.allows(usageCertificate) || !c.hasConstraints && !c.hasUsage:
		return fmt.Errorf("%w: its key is not for signing certificates", ErrInvalidSigner)
	case c.Country == "":
		return malformed("its subject names no country")
	}
	return c.checkSupported()
}

func (c *Certificate) checkSupported() error {
	if c.unknownCritical != "" {
		return unsupported("critical extension %s", c.unknownCritical)
	}
	return c.key.err
}

func (c *Certificate) allows(usage byte) bool { return !c.hasUsage || c.usage&usage != 0 }

// signsDocuments tells a document signer from the others whom a CSCA certifies: itself, signers of lists
// and of barcodes, and TLS endpoints. Those have an extended key usage (Doc 9303-12, section 7.1).
func (c *Certificate) signsDocuments() bool {
	general := len(c.purposes) == 0 || slices.Contains(c.purposes, oidSecurityObject) || slices.Contains(c.purposes, oidAnyPurpose)
	return general && !c.isCA && c.allows(usageSign) && !slices.Contains(c.purposes, oidListSigner)
}

// validDuring reports whether the validity overlaps a period. It allows a day more, because issuers write
// local time as UTC.
func (c *Certificate) validDuring(from, to time.Time) bool {
	const slack = 24 * time.Hour
	return !to.Before(c.NotBefore.Add(-slack)) && !from.After(c.NotAfter.Add(slack))
}

// hasKeyID reports whether a certificate or CRL with this authority key identifier claims to be from c.
func (c *Certificate) hasKeyID(id []byte) bool { return len(id) > 0 && bytes.Equal(c.KeyID, id) }

// mayHaveIssued selects the keys that are worth trying. Key identifiers decide, because a CSCA keeps its name
// when it changes its key.
func (c *Certificate) mayHaveIssued(issuer name, keyID []byte) bool {
	if len(keyID) > 0 && len(c.KeyID) > 0 {
		return c.hasKeyID(keyID)
	}
	return c.subject.equal(issuer)
}
