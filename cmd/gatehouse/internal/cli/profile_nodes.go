package cli

import (
	"crypto/x509"
	"encoding/pem"
	"path/filepath"
	"reflect"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/membership"
)

// SaveNodes stores the cluster's current nodes in the profile, so that commands can fail over and no longer
// trust removed nodes. If the profile cannot be written, it stays as it is.
func (c *Call) SaveNodes(s *api.Cluster) {
	if c.Node.Server != "" || c.Node.CA != "" {
		return
	}
	var nodes []api.ProfileNode
	for _, m := range s.Members {
		if m.Api == nil || m.ApiCertificate == nil { // the node has not announced them yet
			return
		}
		nodes = append(nodes, api.ProfileNode{Server: *m.Api, Certificate: *m.ApiCertificate})
	}
	_, _ = c.changeProfile(func(p *Profile) {
		if len(p.Nodes) > 0 || len(nodes) > 1 {
			p.Nodes, p.CA = nodes, keepCertificates(p.CA, func(c *x509.Certificate) bool { return !isNodeCertificate(c) })
		}
	})
}

// UpdateProfile stores the cluster's CAs and nodes in the profile, and the values of --server and --ca. It removes the
// CAs that the cluster has replaced, and returns the path and the new content.
func (c *Call) UpdateProfile(ca *api.ClusterCA) (path string, updated Profile, err error) {
	given, err := c.Node.LoadProfile()
	if err != nil {
		return "", updated, err
	}
	path, err = c.changeProfile(func(p *Profile) {
		if p.Server = given.Server; c.Node.CA != "" {
			p.CA = given.CA
		}
		if len(ca.Nodes) > 0 {
			p.Nodes = nil
		}
		for _, n := range ca.Nodes {
			p.Nodes = append(p.Nodes, api.ProfileNode{Server: n.Server, Certificate: n.Certificate})
		}
		p.CA = keepCertificates(p.CA, func(c *x509.Certificate) bool {
			return c.Subject.CommonName != membership.APIAuthorityName && (len(ca.Nodes) == 0 || !isNodeCertificate(c))
		}) + ValueOr(ca.Certificate, "") + ValueOr(ca.NextCertificate, "")
		updated = *p
	})
	return path, updated, err
}

// changeProfile rewrites the profile if change makes a difference.
func (c *Call) changeProfile(change func(*Profile)) (path string, err error) {
	if path, _, err = c.Node.Path(); err != nil {
		return "", err
	}
	old, err := c.Node.readProfile(path)
	if err != nil {
		return path, err
	}
	p := old
	if change(&p); reflect.DeepEqual(p, old) {
		return path, nil
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return path, err
	}
	file, err := NewPrivateFile(target, true)
	if err != nil {
		return path, err
	}
	defer file.Discard()
	return path, file.CommitProfile(p)
}

// isNodeCertificate reports whether a node has made a certificate for itself. Those are kept in the profile's list of nodes.
func isNodeCertificate(c *x509.Certificate) bool {
	return !c.IsCA && c.Subject.CommonName == membership.ServerName
}

// keepCertificates returns PEM text without the certificates that keep refuses.
func keepCertificates(text string, keep func(*x509.Certificate) bool) string {
	var kept []byte
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err != nil || keep(c) {
			kept = append(kept, pem.EncodeToMemory(block)...)
		}
	}
	return string(kept)
}
