package appliance

import (
	"encoding/pem"
	"fmt"
	"net"
	"net/url"

	"gatehouse/appliance/api"
)

// clientProfile returns a profile, without a key, for somebody who has opened the console at host. It names
// the API by that host if the certificate covers it, because that name is known to work.
func (n *Node) clientProfile(host string) (p api.Profile, err error) {
	served, err := n.cert.Get(nil)
	if err != nil {
		return p, err
	}
	name := (&url.URL{Host: host}).Hostname()
	p.Server = "https://" + host
	if n.console != nil { // the console has a port of its own
		p.Server = "https://" + net.JoinHostPort(name, fmt.Sprint(n.api.Addr().Port))
	}
	elsewhere := n.console != nil && !n.api.ListensOnAll()
	if own, _ := n.advertisedAPI(); own != "" && (elsewhere || served.Leaf.VerifyHostname(name) != nil) {
		p.Server = own
	}
	o, err := n.members.Overview()
	if err != nil {
		return p, err
	}
	for _, m := range o.Members {
		if len(o.Members) > 1 && m.Report.API != "" {
			p.Nodes = append(p.Nodes, api.ProfileNode{Server: m.Report.API, Certificate: encodeCertificate(m.Report.APICertificate)})
		}
	}
	// The end of the chain is the bank's CA if the certificate file has it, and that outlives a renewal.
	p.CA = encodeCertificate(served.Certificate[len(served.Certificate)-1])
	return p, nil
}

func encodeCertificate(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}
