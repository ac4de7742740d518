package offline

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/pki"
	"gatehouse/store/disk"
	"gatehouse/store/textfile"
)

// loadOwnCertificate returns a node's own certificate with its key, and the names in it that other servers can use.
func loadOwnCertificate(f membership.APIFiles) (own tls.Certificate, names []string, err error) {
	if own, err = tls.LoadX509KeyPair(f.Own(), f.Key()); errors.Is(err, os.ErrNotExist) {
		return own, nil, fmt.Errorf("%w: no node has run in %s yet: check --data, or start the node first", datadir.ErrData, f.Data)
	} else if err != nil {
		return own, nil, datadir.ExplainPermissionError(f.Data, err)
	}
	names = slices.DeleteFunc(slices.Clone(own.Leaf.DNSNames), func(name string) bool { return name == "localhost" })
	for _, ip := range slices.DeleteFunc(slices.Clone(own.Leaf.IPAddresses), net.IP.IsLoopback) {
		names = append(names, ip.String())
	}
	return own, names, nil
}

// RequestCertificate returns a signing request in PEM for the key of a node, which may be running. Without names, it asks
// for those of the node's own certificate. It also returns the names.
func RequestCertificate(dir string, names []string) (request []byte, asked []string, err error) {
	own, known, err := loadOwnCertificate(membership.APIFiles{Data: dir})
	if err != nil {
		return nil, nil, err
	}
	if len(names) == 0 {
		names = known
	}
	if len(names) == 0 {
		return nil, nil, errors.New("the node has no name but localhost: give --name")
	}
	t := &x509.CertificateRequest{Subject: pkix.Name{CommonName: names[0]}}
	t.DNSNames, t.IPAddresses = pki.SplitNames(names)
	der, err := x509.CreateCertificateRequest(rand.Reader, t, own.PrivateKey)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), names, err
}

// InstalledCertificate is the result of InstallCertificate.
type InstalledCertificate struct {
	File    string    `json:"file"`
	Names   []string  `json:"names"`
	Issuer  string    `json:"issuer"`
	Expires time.Time `json:"not_after"`
	// Lacks lists the names of the node's own certificate by which clients can no longer connect.
	Lacks []string `json:"lacks,omitempty"`
}

// ErrBankCertificate is returned for a certificate that clients would not accept from the node.
var ErrBankCertificate = errors.New("the certificate was not installed")

// InstallCertificate checks the answer to a signing request, and makes the node serve it. files hold the certificate and
// its issuers up to the root, in PEM or DER and in any order.
func InstallCertificate(dir string, files [][]byte, now time.Time) (*InstalledCertificate, error) {
	f := membership.APIFiles{Data: dir}
	own, names, err := loadOwnCertificate(f)
	if err != nil {
		return nil, err
	}
	chain, err := buildChain(files, own.Leaf, now)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBankCertificate, err)
	}
	leaf := chain[0]
	out := &InstalledCertificate{File: f.Bank(), Names: slices.Clone(leaf.DNSNames), Issuer: leaf.Issuer.String(), Expires: leaf.NotAfter,
		Lacks: pki.MissingNames(leaf, append(names, "localhost", "127.0.0.1"))}
	for _, ip := range leaf.IPAddresses {
		out.Names = append(out.Names, ip.String())
	}
	if len(out.Names) == 0 {
		return nil, fmt.Errorf("%w: it has no alternative names, and clients ignore the common name: ask the CA to add %s",
			ErrBankCertificate, strings.Join(names, ", "))
	}
	var text []byte
	for _, c := range chain {
		text = append(text, membership.EncodeCertificates(c.Raw)...)
	}
	var owner unix.Stat_t
	if err := unix.Stat(f.Key(), &owner); err != nil {
		return nil, err
	}
	if err := disk.WriteFile(f.Bank(), text, 0o644); err != nil {
		return nil, err
	}
	return out, os.Chown(f.Bank(), int(owner.Uid), int(owner.Gid)) // root runs the command
}

// buildChain returns the certificate for own's key, and its issuers.
func buildChain(files [][]byte, own *x509.Certificate, now time.Time) ([]*x509.Certificate, error) {
	var leaf *x509.Certificate
	o := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now}
	for i, b := range files {
		all, err := parseCertificates(b)
		if err != nil {
			return nil, fmt.Errorf("file %d %w", i+1, err)
		}
		for _, c := range all {
			switch {
			case bytes.Equal(c.RawSubjectPublicKeyInfo, own.RawSubjectPublicKeyInfo):
				leaf = c
			case pki.IsSelfSigned(c):
				o.Roots.AddCert(c)
			default:
				o.Intermediates.AddCert(c)
			}
		}
	}
	if leaf == nil {
		return nil, errors.New("no certificate is for this node's key: use the answer to this server's 'gatehouse certificate request'")
	}
	chains, err := leaf.Verify(o)
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		return nil, fmt.Errorf("the chain from %q does not reach a root: also name the files of the issuing CAs and of the root", leaf.Issuer)
	}
	if err != nil {
		return nil, fmt.Errorf("clients would refuse it (%w): ask the CA for a current server certificate", err)
	}
	return chains[0], nil
}

// parseCertificates reads a file in PEM or DER.
func parseCertificates(b []byte) ([]*x509.Certificate, error) {
	text := textfile.Decode(b) // DER is parsed from the original
	if block, _ := pem.Decode(text); block != nil {
		var der []byte
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			if block.Type == "CERTIFICATE" {
				der = append(der, block.Bytes...)
			}
		}
		b = der
	}
	all, err := x509.ParseCertificates(b)
	if err != nil || len(all) == 0 {
		return nil, errors.New("has no certificate in PEM or DER; convert a .p7b with 'openssl pkcs7 -print_certs'")
	}
	return all, nil
}
