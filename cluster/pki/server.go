package pki

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"net"
	"slices"
	"time"
)

const (
	// ServerName is the common name of the API certificates that nodes make, and APIAuthorityName that of their CA.
	ServerName, APIAuthorityName = "gatehouse", "gatehouse API"

	// apiCALifetime is long because replacing that CA means changing every client.
	apiCALifetime = 2 * caLifetime
	// serverLifetime stays below the 825 days that Apple's systems accept.
	serverLifetime = 820 * 24 * time.Hour
)

// NewAPIAuthority generates a CA for the API certificates of a cluster's nodes.
func NewAPIAuthority(cluster string, now time.Time, random io.Reader) (*Authority, error) {
	serial, err := newSerialNumber(random) // OpenSSL finds only the first of two CAs with one name
	if err != nil {
		return nil, err
	}
	name := pkix.Name{CommonName: APIAuthorityName, Organization: []string{cluster}, SerialNumber: fmt.Sprintf("%x", serial)}
	return newAuthority(name, apiCALifetime, now, random, x509.ExtKeyUsageServerAuth) // whoever trusts it trusts no code or mail
}

// IssueServer returns an API certificate in DER for host names and IP addresses, followed by its CA's. If a is nil, the
// certificate is self-signed, and lasts as long as a CA because clients must pin it.
func IssueServer(a *Authority, key crypto.Signer, names []string, now time.Time, random io.Reader) ([][]byte, error) {
	number, err := newSerialNumber(random)
	if err != nil {
		return nil, err
	}
	t := &x509.Certificate{
		SerialNumber: number, Subject: pkix.Name{CommonName: ServerName, SerialNumber: fmt.Sprintf("%x", number)},
		NotBefore: now.Add(-Backdate), NotAfter: now.Add(caLifetime), BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	t.DNSNames, t.IPAddresses = SplitNames(names)
	if a == nil {
		der, err := x509.CreateCertificate(random, t, t, key.Public(), key)
		return [][]byte{der}, err
	}
	if t.NotAfter = now.Add(serverLifetime); t.NotAfter.After(a.Certificate.NotAfter) {
		t.NotAfter = a.Certificate.NotAfter
	}
	der, err := x509.CreateCertificate(random, t, a.Certificate, key.Public(), a.key)
	return [][]byte{der, a.Certificate.Raw}, err
}

// SplitNames separates host names from IP addresses.
func SplitNames(names []string) (hosts []string, addresses []net.IP) {
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			addresses = append(addresses, ip)
		} else {
			hosts = append(hosts, name)
		}
	}
	return hosts, addresses
}

// MissingNames returns the names that a certificate does not cover.
func MissingNames(c *x509.Certificate, names []string) (missing []string) {
	for _, name := range names {
		if !slices.Contains(c.DNSNames, name) && c.VerifyHostname(name) != nil {
			missing = append(missing, name)
		}
	}
	return missing
}

// IsSelfSigned reports whether a certificate is its own issuer.
func IsSelfSigned(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, c.RawSubject) }
