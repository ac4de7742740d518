package cli

import (
	"crypto/x509"
	"encoding/pem"
	"path/filepath"
	"slices"

	"gatehouse/appliance/api"
)

// profileNodesVersion is the first command version whose releases can all read a profile with nodes. Until it
// is active, a server may be rolled back to a release that cannot.
const profileNodesVersion = 4

// SaveNodes stores the cluster's current nodes in the profile, so that commands can fail over and no longer
// trust removed nodes. If the profile cannot be written, it stays as it is.
func (c *Call) SaveNodes(s *api.Cluster) {
	if c.Node.Server != "" || c.Node.CA != "" || s.ActiveVersion < profileNodesVersion {
		return
	}
	var nodes []api.ProfileNode
	for _, m := range s.Members {
		if m.Api == nil || m.ApiCertificate == nil { // the node has not announced them yet
			return
		}
		nodes = append(nodes, api.ProfileNode{Server: *m.Api, Certificate: *m.ApiCertificate})
	}
	path, _, err := c.Node.Path()
	if err != nil {
		return
	}
	p, err := readProfile(path)
	if err != nil || slices.Equal(p.Nodes, nodes) || len(p.Nodes) == 0 && len(nodes) == 1 {
		return
	}
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return
	}
	p.Nodes, p.CA = nodes, removeNodeCertificates(p.CA)
	file, err := NewPrivateFile(path, true)
	if err != nil {
		return
	}
	defer file.Discard()
	_ = file.CommitProfile(p)
}

// removeNodeCertificates returns ca without the nodes' self-signed certificates (see package appliance),
// which are kept in the profile's node list.
func removeNodeCertificates(ca string) string {
	var kept []byte
	for block, rest := pem.Decode([]byte(ca)); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err != nil || c.IsCA || c.Subject.CommonName != "gatehouse" {
			kept = append(kept, pem.EncodeToMemory(block)...)
		}
	}
	return string(kept)
}
