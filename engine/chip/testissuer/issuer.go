// Package testissuer writes chips, CRLs and master lists for specimens and tests.
//
// All its keys follow from public seeds, so anybody can sign under its CSCAs. They must be trusted only where
// specimens are accepted.
package testissuer

import (
	"cmp"
	"crypto"
	"fmt"
	"math/big"
	"strings"
	"time"

	"gatehouse/engine/chip"
)

// Options describes an issuer. The zero value is the test CSCA of the specimens.
type Options struct {
	Country   string      // two letters; the default is UT, for the issuer UTO
	Seed      string      // another seed gives another CSCA
	Algorithm Algorithm   // of all keys; the default is P256
	Hash      crypto.Hash // SHA-1 or SHA-2; the default is SHA-256
}

// Role is the purpose for which a CSCA certifies a key.
type Role string

// A chip that another role than DocumentSigner signed is invalid.
const (
	DocumentSigner Role = "document signer"
	ListSigner     Role = "master list signer"
	CSCA           Role = "CSCA"
)

// Issuer is a CSCA with its signers. All certificates are valid from 2020 to 2099.
type Issuer struct {
	CSCA, Signer *chip.Certificate

	options Options
	root    *key
}

// New returns the issuer that the options describe, with the same certificates on every machine.
func New(o Options) (*Issuer, error) {
	o.Country, o.Algorithm, o.Hash = cmp.Or(o.Country, "UT"), cmp.Or(o.Algorithm, P256), cmp.Or(o.Hash, crypto.SHA256)
	if o.Algorithm != RSA && o.Algorithm != PSS && findCurve(o.Algorithm) == nil || idsOf(o.Hash).alone == "" {
		return nil, fmt.Errorf("%w: %s with %s", chip.ErrUnsupported, o.Algorithm, o.Hash)
	}
	i := &Issuer{options: o}
	i.root = i.key(string(CSCA))
	var err error
	if i.CSCA, err = chip.ParseCertificate(i.certify(i, CSCA, i.root)); err != nil {
		return nil, err
	}
	if i.Signer, err = chip.ParseCertificate(i.certify(i, DocumentSigner, i.key(string(DocumentSigner)))); err != nil {
		return nil, err
	}
	return i, nil
}

// Anchors returns anchors that trust this issuer alone.
func (i *Issuer) Anchors() chip.Anchors { return chip.Anchors{CSCAs: []*chip.Certificate{i.CSCA}} }

func (i *Issuer) key(label string) *key {
	return newKey(i.options.Algorithm, i.options.Hash, strings.Join([]string{"gatehouse test issuer", i.options.Country, i.options.Seed, label}, "/"))
}

func (i *Issuer) name(role Role) []byte {
	attribute := func(id string, tag int, value string) []byte { return set(sequence(oid(id), tlv(tag, []byte(value)))) }
	return sequence(attribute("2.5.4.6", 0x13, i.options.Country), attribute("2.5.4.10", 0x0c, "Gatehouse specimens"),
		attribute("2.5.4.3", 0x0c, strings.TrimSpace("Test "+string(role)+" "+i.options.Seed)))
}

func (i *Issuer) serial(k *key) []byte {
	return integer(new(big.Int).SetBytes(derive(string(i.root.public)+string(k.public), 8)))
}

func (i *Issuer) authorityKeyID() []byte {
	return sequence(oid("2.5.29.35"), octets(sequence(tlv(0x80, i.root.id()))))
}

func (i *Issuer) certify(owner *Issuer, role Role, k *key) []byte {
	yes := tlv(0x01, []byte{0xff})
	critical := func(id string, value []byte) []byte { return sequence(oid(id), yes, octets(value)) }
	extensions := [][]byte{i.authorityKeyID(), sequence(oid("2.5.29.14"), octets(octets(k.id())))}
	if role == CSCA {
		extensions = append(extensions, critical("2.5.29.15", tlv(0x03, []byte{1, 0x06})), critical("2.5.29.19", sequence(yes, small(0))))
	} else {
		extensions = append(extensions, critical("2.5.29.15", tlv(0x03, []byte{7, 0x80})))
	}
	if role == ListSigner {
		extensions = append(extensions, critical("2.5.29.37", sequence(oid("2.23.136.1.1.3"))))
	}
	validity := sequence(date(time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)), date(time.Date(2099, 12, 31, 0, 0, 0, 0, time.UTC)))
	return i.root.seal(sequence(tlv(0xa0, small(2)), i.serial(k), i.root.signatureAlgorithm(), i.name(CSCA), validity,
		owner.name(role), k.public, tlv(0xa3, sequence(extensions...))))
}

// Link returns the link certificate with which this CSCA certifies its successor.
func (i *Issuer) Link(next *Issuer) (*chip.Certificate, error) {
	return chip.ParseCertificate(i.certify(next, CSCA, next.root))
}

// CRL returns a revocation list in DER.
func (i *Issuer) CRL(thisUpdate, nextUpdate time.Time, revoked ...*chip.Certificate) ([]byte, error) {
	var entries []byte
	for _, c := range revoked {
		entries = append(entries, sequence(integer(c.Serial), date(thisUpdate))...)
	}
	if entries != nil {
		entries = sequence(entries)
	}
	number := sequence(oid("2.5.29.20"), octets(integer(big.NewInt(thisUpdate.Unix()))))
	return i.root.seal(sequence(small(1), i.root.signatureAlgorithm(), i.name(CSCA), date(thisUpdate), date(nextUpdate), entries,
		tlv(0xa0, sequence(i.authorityKeyID(), number)))), nil
}

// MasterList returns a master list of certificates in DER, whose root is this CSCA.
func (i *Issuer) MasterList(signed time.Time, certificates ...[]byte) ([]byte, error) {
	return i.Sign(ListSigner, "2.23.136.1.1.2", sequence(small(0), set(certificates...)), signed), nil
}

// Sign returns CMS signed data for any content, so that tests can make what no issuer would. The content type
// must be an object identifier. A zero time is left out. The message includes the extra certificates.
func (i *Issuer) Sign(role Role, contentType string, content []byte, signed time.Time, extra ...*chip.Certificate) []byte {
	k := i.key(string(role))
	attributes := [][]byte{sequence(oid("1.2.840.113549.1.9.3"), set(oid(contentType)))}
	if !signed.IsZero() {
		attributes = append(attributes, sequence(oid("1.2.840.113549.1.9.5"), set(date(signed))))
	}
	attributes = append(attributes, sequence(oid("1.2.840.113549.1.9.4"), set(octets(k.digest(content)))))
	info := sequence(small(1), sequence(i.name(CSCA), i.serial(k)), k.hashAlgorithm(), tlv(0xa0, attributes...),
		k.signatureAlgorithm(), octets(k.sign(set(attributes...))))
	certificates := i.certify(i, role, k)
	for _, c := range extra {
		certificates = append(certificates, c.Raw...)
	}
	return sequence(oid("1.2.840.113549.1.7.2"), tlv(0xa0, sequence(small(3), set(k.hashAlgorithm()),
		sequence(oid(contentType), tlv(0xa0, octets(content))), tlv(0xa0, certificates), set(info))))
}
