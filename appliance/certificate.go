package appliance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"time"

	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/web/https"
	"gatehouse/cluster/pki"
	"gatehouse/store/state"
)

// renewEvery is how soon a node follows a switch of the CA.
const renewEvery = 2 * time.Second

func (c *Config) apiFiles() membership.APIFiles {
	return membership.APIFiles{Data: c.Data, Names: append(c.certificateNames(), hostOf(c.Peer)), Configured: c.Certificate}
}

// apiCertificate returns the certificate to serve: that of the settings, else the bank's for the node's key, else the
// node's own. exists is false if the node has yet to create its own.
func (c *Config) apiCertificate() (cert *https.Certificate, exists bool) {
	if c.Certificate != "" {
		return https.NewCertificate(c.Log, c.Key, c.Certificate), true
	}
	f := c.apiFiles()
	_, err := os.Stat(f.Own())
	return https.NewCertificate(c.Log, f.Key(), f.Bank(), f.Own()), !errors.Is(err, fs.ErrNotExist)
}

// certificateNames returns the host names and IP addresses by which clients reach the API.
func (c *Config) certificateNames() []string {
	names := slices.Clone(c.Names)
	addresses := []string{c.Listen, c.Console}
	if c.Capture.Certificate == "" {
		addresses = append(addresses, c.Capture.Listen)
	}
	for _, address := range addresses {
		if host, _, err := net.SplitHostPort(address); err == nil && host != "" && !slices.Contains(names, host) {
			names = append(names, host)
		}
	}
	return slices.DeleteFunc(names, func(n string) bool { return net.ParseIP(n).IsUnspecified() })
}

// missingNames returns the configured names that the node's self-signed certificate lacks. The node does not replace
// that certificate by itself, because all clients that trust it would be locked out.
func (c *Config) missingNames(cert *https.Certificate) []string {
	served, err := cert.Get(nil)
	if err != nil || c.Certificate != "" || !pki.IsSelfSigned(served.Leaf) {
		return nil
	}
	return pki.MissingNames(served.Leaf, c.certificateNames())
}

// renewCertificate brings the node's own certificate up to date.
func (n *Node) renewCertificate() error {
	ca, err := state.Read(n.state, (*state.View).APIAuthority)
	if err != nil || !n.mayDateCertificate(ca) {
		return err
	}
	if err := n.apiFiles().Renew(ca, n.seal, time.Now()); err != nil && n.Certificate == "" { // clients check it by the real clock
		return fmt.Errorf("%w: %w", https.ErrCertificate, err)
	}
	return nil
}

func (n *Node) keepCertificate(context.Context) {
	if err := n.renewCertificate(); err != nil {
		n.Log.Warn("the API's certificate could not be renewed", "error", err)
	}
}

// Fingerprint returns the SHA-256 of the API's certificate.
func (n *Node) Fingerprint() string { return n.cert.Fingerprint() }

// CertificateFile returns the path of the certificates with which clients verify the node.
func (n *Node) CertificateFile() string { return cmp.Or(n.Certificate, n.apiFiles().Own()) }

// MissingNames returns the configured names that the node's self-signed certificate does not include.
func (n *Node) MissingNames() []string { return n.missingNames(n.cert) }
