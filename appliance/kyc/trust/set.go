package trust

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
)

// Kind says what an Item is.
type Kind string

// The kinds of item.
const (
	MasterList Kind = "master_list"
	CSCA       Kind = "csca"
	CRL        Kind = "crl"
	UIDAI      Kind = "uidai"
	Distrusted Kind = "distrusted" // a CSCA whose key does not count, whichever list has it

	WalletIssuer Kind = "wallet_issuer"
	WalletStatus Kind = "wallet_status" // an anchor that signs status lists, but no credentials
	WalletAccess Kind = "wallet_access" // the bank's own certificate, which wallets check
	StatusList   Kind = "status_list"
)

// Label returns the kind's name for people.
func (k Kind) Label() string {
	return map[Kind]string{
		MasterList:   "master list",
		CSCA:         "CSCA",
		CRL:          "CRL",
		UIDAI:        "UIDAI certificate",
		Distrusted:   "distrusted CSCA",
		WalletIssuer: "wallet issuer",
		WalletStatus: "anchor for status lists",
		WalletAccess: "wallet access certificate",
		StatusList:   "status list",
	}[k]
}

const (
	// listLifetime is the age at which a master list is stale. Publishers issue one every few months.
	listLifetime = 180 * 24 * time.Hour
	// crlLifetime applies to a CRL without a next update. Doc 9303 part 12 asks for a new one every 90 days.
	crlLifetime = 90 * 24 * time.Hour
)

// Item is what is imported and removed as a whole. Its JSON form is stored.
type Item struct {
	ID      string    `json:"id"`
	Kind    Kind      `json:"kind"`
	Name    string    `json:"name"` // the subject; for a list its signer's, for a CRL its issuer
	Country string    `json:"country"`
	SHA256  string    `json:"sha256"`
	Issued  time.Time `json:"issued"`
	Expires time.Time `json:"expires"` // for a list or a CRL, when a newer one is due
	Count   int       `json:"count"`   // usable certificates of a list, or entries of a CRL
	DER     [][]byte  `json:"der"`

	Root       []byte   `json:"root,omitempty"`  // the pinned root of a list
	Links      [][]byte `json:"links,omitempty"` // the certificates between a list's signer and its root
	RootName   string   `json:"root_name,omitempty"`
	RootSHA256 string   `json:"root_sha256,omitempty"`
	Defects    []string `json:"defects,omitempty"` // one for each unusable certificate of a list

	// Token is a status list, or the registration certificate that goes with an access certificate.
	Token string `json:"token,omitempty"`
	// File is the id of the version that holds a status list's token, if the index does not.
	File string `json:"file,omitempty"`
}

// content is the stored form of a version.
type content struct {
	Format int      `json:"format"`
	Items  []Item   `json:"items"`
	Notes  []string `json:"notes,omitempty"` // what the approver should know about the import
	// SealedKey is accessKey, encrypted once more, so that an unpacked export does not have it.
	SealedKey []byte `json:"sealed_key,omitempty"`

	accessKey []byte // that of the access certificate, in PKCS #8
}

const format = 1

// Set is a parsed version of a trust store. It is immutable, and the zero value is empty.
type Set struct {
	content
	cscas      []*chip.Certificate // by country, without repetitions
	trust      measurement.Trust
	distrusted distrusts
}

// Trust returns what verifications check signatures against.
func (s *Set) Trust() measurement.Trust { return s.trust }

func parseSet(c content) (*Set, error) {
	if c.Format != format {
		return nil, fmt.Errorf("format %d needs a newer release", c.Format)
	}
	distrusted, err := c.parseDistrusts()
	if err != nil {
		return nil, err
	}
	s := &Set{content: c, distrusted: distrusted}
	known := map[string]*chip.Certificate{}
	for _, item := range c.Items {
		for _, der := range item.DER {
			var err error
			switch item.Kind {
			case MasterList, CSCA:
				known[string(der)], err = chip.ParseCertificate(der)
			case Distrusted, WalletIssuer, WalletStatus, WalletAccess: // parsed apart
			case CRL:
				s.trust.CSCAs.CRLs, err = appendParsed(s.trust.CSCAs.CRLs, der, chip.ParseCRL)
			case UIDAI:
				s.trust.UIDAI, err = appendParsed(s.trust.UIDAI, der, x509.ParseCertificate)
			default:
				err = fmt.Errorf("the kind %q needs a newer release", item.Kind)
			}
			if err != nil {
				return nil, fmt.Errorf("item %s: %w", item.ID, err)
			}
		}
	}
	if s.trust.Wallets, err = c.parseWalletTrust(); err != nil {
		return nil, err
	}
	s.cscas = without(slices.Collect(maps.Values(known)), distrusted.certificates()...)
	slices.SortFunc(s.cscas, func(a, b *chip.Certificate) int {
		return cmp.Or(cmp.Compare(a.Country, b.Country), a.NotBefore.Compare(b.NotBefore), bytes.Compare(a.Raw, b.Raw))
	})
	// Everybody has the test CSCA's private key. The verifier adds it where specimens are accepted.
	test, err := testissuer.New(testissuer.Options{})
	if err != nil {
		return nil, err
	}
	s.trust.CSCAs.CSCAs, s.trust.CSCAs.CRLs = without(s.cscas, test.CSCA), slices.Clip(s.trust.CSCAs.CRLs)
	s.trust.CSCAs.Distrusted = distrusted.certificates()
	return s, nil
}

func appendParsed[T any](all []T, der []byte, parse func([]byte) (T, error)) ([]T, error) {
	one, err := parse(der)
	return append(all, one), err
}

// without returns the certificates that certify none of the keys of gone. A key usually has both a self-signed and a
// link certificate.
func without(all []*chip.Certificate, gone ...*chip.Certificate) []*chip.Certificate {
	keys := map[string]bool{}
	for _, c := range gone {
		keys[string(keyOf(c))] = true
	}
	return slices.Clip(slices.DeleteFunc(slices.Clone(all), func(c *chip.Certificate) bool { return keys[string(keyOf(c))] }))
}

// keyOf returns a certificate's public key without its parameters, which may be named or spelled out. If the
// encoding is not strict DER, the key identifier stands in for it.
func keyOf(c *chip.Certificate) []byte {
	var parsed struct {
		Signed struct {
			Version                                      int `asn1:"optional,explicit,tag:0"`
			Serial, Algorithm, Issuer, Validity, Subject asn1.RawValue
			Key                                          struct{ Algorithm, Bits asn1.RawValue }
		}
	}
	if _, err := asn1.Unmarshal(c.Raw, &parsed); err == nil {
		return parsed.Signed.Key.Bits.Bytes
	}
	if len(c.KeyID) > 0 {
		return c.KeyID
	}
	return c.Raw
}

// staleAt returns when an item becomes stale, or the zero time if it never does. Documents stay valid long after their
// signer has expired, so only the newest of UIDAI's certificates counts, and only the newest CRL of an issuer.
func (s *Set) staleAt(item *Item) time.Time {
	superseded := func(o Item) bool {
		return o.Kind == item.Kind && o.Expires.After(item.Expires) && (o.Kind == UIDAI || o.Kind == CRL && o.Name == item.Name)
	}
	if item.Kind == StatusList { // there may be thousands, and none supersedes another
		return item.Expires
	}
	if item.Kind == CSCA || item.Kind == Distrusted || slices.ContainsFunc(s.Items, superseded) {
		return time.Time{}
	}
	return item.Expires
}

func (s *Set) isStale(item *Item, now time.Time) bool {
	at := s.staleAt(item)
	return !at.IsZero() && !now.Before(at)
}

// firstStale returns the item that becomes stale first, or nil.
func (s *Set) firstStale() (first *Item) {
	for i := range s.Items {
		if at := s.staleAt(&s.Items[i]); !at.IsZero() && (first == nil || at.Before(first.Expires)) {
			first = &s.Items[i]
		}
	}
	return first
}

// clean makes foreign text safe for a terminal, and shortens it.
func clean(text string) string {
	return fmt.Sprintf("%.600s", strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, text))
}
