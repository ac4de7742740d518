package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// NewKey generates a node's key.
func NewKey(random io.Reader) (*ecdsa.PrivateKey, error) {
	return ecdsa.GenerateKey(elliptic.P256(), random)
}

// ParseKey parses a PKCS #8 key. Error: ErrCertificate.
func ParseKey(der []byte) (*ecdsa.PrivateKey, error) {
	k, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, fmt.Errorf("%w: cannot parse the private key: %v", ErrCertificate, err)
	}
	key, ok := k.(*ecdsa.PrivateKey)
	if !ok || key.Curve != elliptic.P256() {
		return nil, fmt.Errorf("%w: the private key is not a P-256 key", ErrCertificate)
	}
	return key, nil
}

// NewCSR returns a certificate signing request for key.
func NewCSR(key *ecdsa.PrivateKey, random io.Reader) ([]byte, error) {
	return x509.CreateCertificateRequest(random, &x509.CertificateRequest{}, key)
}

// KeyFingerprint returns the fingerprint that a certificate for key will have.
func KeyFingerprint(key *ecdsa.PrivateKey) ([32]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	return sha256.Sum256(der), err
}

// ParseIdentity returns the cluster and node that a certificate names. Error: ErrCertificate.
func ParseIdentity(c *x509.Certificate) (cluster, node string, err error) {
	if len(c.URIs) != 1 || c.URIs[0].Scheme != scheme || c.URIs[0].RawQuery != "" || c.URIs[0].User != nil {
		return "", "", fmt.Errorf("%w: invalid node ID in the URI", ErrCertificate)
	}
	node, ok := strings.CutPrefix(c.URIs[0].Path, "/")
	if !ok || node == "" || strings.Contains(node, "/") {
		return "", "", fmt.Errorf("%w: invalid node ID in the URI", ErrCertificate)
	}
	return c.URIs[0].Host, node, nil
}

// Verify checks that one of the CAs issued c for a node of the cluster and that it is valid now. It returns
// the node's ID. Errors: ErrCertificate, ErrUntrusted, ErrExpired.
func Verify(c *x509.Certificate, cluster string, authorities []*x509.Certificate, now time.Time) (node string, err error) {
	in, node, err := ParseIdentity(c)
	if err != nil {
		return "", err
	}
	if in != cluster {
		return "", fmt.Errorf("%w: the certificate belongs to cluster %.64q", ErrUntrusted, in)
	}
	// Check the CA's signature but not its validity period, so that a clock that was once wrong cannot break
	// the cluster. The node certificate's period is checked.
	if !slices.ContainsFunc(authorities, func(a *x509.Certificate) bool { return c.CheckSignatureFrom(a) == nil }) {
		return "", fmt.Errorf("%w: no authority of this cluster has certified it", ErrUntrusted)
	}
	if !IsValidAt(c, now) {
		return "", fmt.Errorf("%w: node %s has a certificate that is valid from %s to %s, but the local time is %s", ErrExpired, node,
			c.NotBefore.UTC().Format(time.RFC3339), c.NotAfter.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	return node, nil
}

// IsValidAt reports whether a time lies between a certificate's dates.
func IsValidAt(c *x509.Certificate, now time.Time) bool {
	return !now.Before(c.NotBefore) && !now.After(c.NotAfter)
}
