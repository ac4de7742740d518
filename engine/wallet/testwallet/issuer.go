// Package testwallet issues and presents PIDs, for the demo and for tests. Its keys follow from public names, so whatever it signs
// proves nothing.
package testwallet

import (
	"bytes"
	"compress/zlib"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"errors"
	"io"
	"math/big"
	"sync"
	"time"

	"gatehouse/engine/wallet"
)

// Issuer is a provider of PIDs. The same name gives the same certificates on every node.
type Issuer struct {
	Anchor *x509.Certificate
	// Access is a verifier's certificate under that anchor.
	Access *wallet.Access

	signer *x509.Certificate
	key    *ecdsa.PrivateKey
}

// Specimen returns the issuer whose credentials count only where specimens are accepted.
func Specimen() (*Issuer, error) { return specimen() }

var specimen = sync.OnceValues(func() (*Issuer, error) { return New("Gatehouse specimen", "UT") })

// New returns an issuer of a state, which has a code of two letters.
func New(name, country string) (*Issuer, error) {
	rootKey, err1 := NewKey(name + " root")
	signerKey, err2 := NewKey(name + " signer")
	accessKey, err3 := NewKey(name + " verifier")
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}

	root := template(name+" root", country)
	root.IsCA, root.KeyUsage = true, x509.KeyUsageCertSign
	anchor, err := certify(root, root, rootKey, rootKey)
	if err != nil {
		return nil, err
	}
	signer, err1 := certify(template(name+" signer", country), anchor, signerKey, rootKey)
	access, err2 := certify(template(name+" verifier", country), anchor, accessKey, rootKey)
	return &Issuer{
		Anchor: anchor,
		Access: &wallet.Access{Key: accessKey, Chain: []*x509.Certificate{access}},
		signer: signer,
		key:    signerKey,
	}, errors.Join(err1, err2)
}

// NewKey returns the key that follows from a name.
func NewKey(name string) (*ecdsa.PrivateKey, error) {
	scalar := sha256.Sum256([]byte(name))
	return ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar[:])
}

// HasKeyOf reports whether a certificate has one of the issuer's keys.
func (i *Issuer) HasKeyOf(c *x509.Certificate) bool {
	for _, own := range []*x509.Certificate{i.Anchor, i.signer, i.Access.Chain[0]} {
		if bytes.Equal(c.RawSubjectPublicKeyInfo, own.RawSubjectPublicKeyInfo) {
			return true
		}
	}
	return false
}

func template(name, country string) *x509.Certificate {
	return &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: name, Country: []string{country}},
		NotBefore:             time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC),
		NotAfter:              time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		BasicConstraintsValid: true,
	}
}

// deterministic signs as RFC 6979 says, whatever randomness it is given.
type deterministic struct{ *ecdsa.PrivateKey }

func (d deterministic) Sign(_ io.Reader, digest []byte, options crypto.SignerOpts) ([]byte, error) {
	return d.PrivateKey.Sign(nil, digest, options)
}

func certify(c, parent *x509.Certificate, key, by *ecdsa.PrivateKey) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(nil, c, parent, key.Public(), deterministic{by})
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// Sign returns a token of the issuer.
func (i *Issuer) Sign(kind string, claims map[string]any) (string, error) {
	return wallet.SignToken(kind, claims, i.key, []*x509.Certificate{i.signer})
}

// StatusList returns a list with one bit for each credential, which counts for a day.
func (i *Issuer) StatusList(uri string, issued time.Time, entries []byte) (string, error) {
	var packed bytes.Buffer
	z := zlib.NewWriter(&packed)
	_, err := z.Write(entries)
	if err := errors.Join(err, z.Close()); err != nil {
		return "", err
	}
	return i.Sign("statuslist+jwt", map[string]any{
		"sub":         uri,
		"iat":         issued.Unix(),
		"exp":         issued.Add(24 * time.Hour).Unix(),
		"status_list": map[string]any{"bits": 1, "lst": base64.RawURLEncoding.EncodeToString(packed.Bytes())},
	})
}
