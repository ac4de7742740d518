package chip

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"golang.org/x/crypto/cryptobyte"
)

const (
	oidData       = "1.2.840.113549.1.7.1"
	oidSignedData = "1.2.840.113549.1.7.2"

	maxEmbeddedCertificates = 16
)

// signedData is a CMS message (RFC 5652) with its first signature. The parser also checks the parts that no
// signature covers, so that a damaged file does not pass as authentic.
type signedData struct {
	contentType  string
	content      []byte
	certificates []*Certificate
	signer       *Certificate

	digest, algorithm algorithm
	signature         []byte
	attributes        []byte // as they were signed; nil if the content itself was
	signedType        string
	signedDigest      []byte
	signingTime       time.Time
}

// signedDataBody opens a ContentInfo.
func (e *element) signedDataBody() *element {
	info := e.read(tagSequence)
	if info.oid() != oidSignedData {
		e.fail("it is no CMS signed data")
	}
	return info.last(0xa0).last(tagSequence)
}

func (e *element) signedData() *signedData {
	s := new(signedData)
	body := e.signedDataBody()
	version, digests := body.small(), body.read(tagSet)
	encapsulated := body.read(tagSequence)
	s.contentType = encapsulated.oid()
	content := encapsulated.last(0xa0)
	s.content = content.octets()
	content.end()
	if version != 3 && (version != 1 || s.contentType != oidData) {
		e.fail("the signed data has version %d", version)
	}
	if body.at(0xa0) {
		for list := body.next(); list.more(); {
			c, err := parseCertificate(list.read(tagSequence).raw)
			if err != nil && *e.err == nil {
				*e.err = fmt.Errorf("certificate: %w", err)
			}
			if s.certificates = append(s.certificates, c); len(s.certificates) > maxEmbeddedCertificates {
				e.fail("it holds more than %d certificates", maxEmbeddedCertificates)
			}
		}
	}
	body.skip(0xa1) // CRLs count only when the operator imports them
	s.readSignerInfo(body.last(tagSet).read(tagSequence))

	announced := !digests.more()
	for digests.more() {
		announced = digests.hashAlgorithm() == s.digest || announced
	}
	if !announced {
		e.fail("the signer's hash function is not among those of the signed data")
	}
	return s
}

func (s *signedData) readSignerInfo(e *element) {
	var isSigner func(*Certificate) bool
	switch version := e.small(); version {
	case 1:
		id := e.read(tagSequence)
		issuer, serial := id.name(), id.unsigned()
		id.end()
		// Some issuers spell the name differently here. It is not signed, and only serves to choose among certificates.
		isSigner = func(c *Certificate) bool {
			return c.Serial.Cmp(serial) == 0 && (len(s.certificates) == 1 || c.issuer.equal(issuer))
		}
	case 3:
		id := e.read(0x80).rest
		isSigner = func(c *Certificate) bool { return c.hasKeyID(id) }
	default:
		e.fail("the signer's information has version %d", version)
	}
	s.digest = e.hashAlgorithm()
	if e.at(0xa0) {
		s.readAttributes(e.next())
	}
	s.algorithm, s.signature = e.signatureAlgorithm(), e.octets()
	e.skip(0xa1) // unsigned attributes
	e.end()
	if s.algorithm.hash == 0 {
		s.algorithm.hash = s.digest.hash
	}
	if *e.err != nil {
		return
	}
	if i := slices.IndexFunc(s.certificates, isSigner); i >= 0 {
		s.signer = s.certificates[i]
	} else {
		e.fail("the signer's certificate is not included")
	}
}

func (s *signedData) readAttributes(e *element) {
	var set cryptobyte.Builder
	set.AddASN1(tagSet, func(b *cryptobyte.Builder) { b.AddBytes(e.rest) })
	s.attributes = set.BytesOrPanic() // fails only beyond 4 GiB
	for e.more() {
		attribute := e.read(tagSequence)
		switch oid, values := attribute.oid(), attribute.last(tagSet); oid {
		case "1.2.840.113549.1.9.3":
			s.signedType = values.oid()
		case "1.2.840.113549.1.9.4":
			s.signedDigest = values.octets()
		case "1.2.840.113549.1.9.5":
			s.signingTime = values.time()
		}
	}
}

// verify checks that the signer's key signed the content. Whether the signer is trusted is another question.
func (s *signedData) verify() error {
	switch {
	case s.digest.unknown != "":
		return unsupported("%s", s.digest.unknown)
	case s.attributes == nil:
		return s.signer.key.verify(s.algorithm, s.content, s.signature)
	case !bytes.Equal(s.signedDigest, digest(s.digest.hash, s.content)):
		return fmt.Errorf("%w: the content does not have the signed hash", ErrTampered)
	case s.signedType != s.contentType:
		return fmt.Errorf("%w: the content does not have the signed type", ErrTampered)
	}
	return s.signer.key.verify(s.algorithm, s.attributes, s.signature)
}
