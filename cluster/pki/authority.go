// Package pki manages node identities: the cluster's own CA, and certificates that name a cluster and a node.
//
// A certificate proves identity and grants nothing. The state decides whether a node is a member.
package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net/url"
	"time"
)

const (
	// Lifetime is the validity period of a node's certificate. It is short because nodes renew their
	// certificates themselves, after two thirds of the period.
	Lifetime = 30 * 24 * time.Hour
	// caLifetime is the CA's validity period. It outlasts a machine; an operator rotates the CA before it
	// ends.
	caLifetime = 10 * 365 * 24 * time.Hour
	// Backdate is how far certificates are backdated, for nodes whose clocks are behind.
	Backdate = 24 * time.Hour

	maxCertificate = 8 << 10
	scheme         = "gatehouse"
)

var (
	// ErrCertificate reports a certificate that cannot be parsed or is not a node certificate.
	ErrCertificate = errors.New("not a certificate of a node")
	// ErrUntrusted reports a certificate from an untrusted CA or for another cluster.
	ErrUntrusted = errors.New("not a node of this cluster")
	// ErrExpired reports a certificate that has expired or is not yet valid. Either node's clock may be
	// wrong.
	ErrExpired = errors.New("the certificate is not valid at this time")
)

// Authority is the CA of one cluster.
type Authority struct {
	Certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// NewAuthority generates a CA for a cluster.
func NewAuthority(cluster string, now time.Time, random io.Reader) (*Authority, error) {
	return newAuthority(pkix.Name{CommonName: "gatehouse cluster", Organization: []string{cluster}}, caLifetime, now, random)
}

func newAuthority(name pkix.Name, lifetime time.Duration, now time.Time, random io.Reader, usages ...x509.ExtKeyUsage) (*Authority, error) {
	key, err := NewKey(random)
	if err != nil {
		return nil, err
	}
	number, err := newSerialNumber(random)
	if err != nil {
		return nil, err
	}
	t := &x509.Certificate{
		SerialNumber: number, Subject: name,
		NotBefore: now.Add(-Backdate), NotAfter: now.Add(lifetime), IsCA: true, BasicConstraintsValid: true,
		MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign, ExtKeyUsage: usages,
	}
	der, err := x509.CreateCertificate(random, t, t, &key.PublicKey, key)
	if err != nil {
		return nil, err
	}
	cert, err := x509.ParseCertificate(der)
	return &Authority{cert, key}, err
}

// ParseAuthority loads a CA from the output of Certificate.Raw and Key. Error: ErrCertificate.
func ParseAuthority(certificate, key []byte) (*Authority, error) {
	cert, err := Parse(certificate)
	if err != nil {
		return nil, err
	}
	k, err := ParseKey(key)
	if err != nil {
		return nil, err
	}
	if !k.PublicKey.Equal(cert.PublicKey) {
		return nil, fmt.Errorf("%w: the CA's key does not match its certificate", ErrCertificate)
	}
	return &Authority{cert, k}, nil
}

// Key returns the CA's private key in PKCS #8 form.
func (a *Authority) Key() ([]byte, error) { return x509.MarshalPKCS8PrivateKey(a.key) }

// Issue signs a certificate request for a node. The caller must have verified that the key belongs to that
// node.
func (a *Authority) Issue(request []byte, cluster, node string, now time.Time, random io.Reader) (*x509.Certificate, error) {
	if len(request) > maxCertificate {
		return nil, fmt.Errorf("%w: certificate request too large: %d bytes", ErrCertificate, len(request))
	}
	r, err := x509.ParseCertificateRequest(request)
	if err == nil {
		err = r.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %v", ErrCertificate, err)
	}
	key, ok := r.PublicKey.(*ecdsa.PublicKey)
	if !ok || key.Curve != elliptic.P256() {
		return nil, fmt.Errorf("%w: the request's key is not a P-256 key", ErrCertificate)
	}
	number, err := newSerialNumber(random)
	if err != nil {
		return nil, err
	}
	t := &x509.Certificate{
		SerialNumber: number, Subject: pkix.Name{CommonName: node},
		NotBefore: now.Add(-Backdate), NotAfter: now.Add(Lifetime), BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		URIs: []*url.URL{{Scheme: scheme, Host: cluster, Path: "/" + node}},
	}
	der, err := x509.CreateCertificate(random, t, a.Certificate, key, a.key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// Parse parses a DER certificate. Error: ErrCertificate.
func Parse(der []byte) (*x509.Certificate, error) {
	if len(der) > maxCertificate {
		return nil, fmt.Errorf("%w: %d bytes", ErrCertificate, len(der))
	}
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("%w: %v", ErrCertificate, err)
	}
	return c, nil
}

func newSerialNumber(random io.Reader) (*big.Int, error) {
	var b [16]byte
	if _, err := io.ReadFull(random, b[:]); err != nil {
		return nil, err
	}
	b[0] &= 0x7f // RFC 5280: positive
	return new(big.Int).SetBytes(b[:]), nil
}

// Fingerprint returns the SHA-256 of a certificate's public key (SPKI), which renewal does not change.
func Fingerprint(c *x509.Certificate) [32]byte { return sha256.Sum256(c.RawSubjectPublicKeyInfo) }
