package appliance

import (
	"fmt"
	"net"
	"net/url"

	"gatehouse/appliance/web/https"
)

// advertisedAPI returns the API's URL, with a host name that its certificate covers, and that certificate's chain.
// Both are empty if there is no such name.
func (n *Node) advertisedAPI() (address string, chain [][]byte) {
	served, err := n.cert.Get(nil)
	if err != nil {
		return "", nil
	}
	at := n.api.Addr()
	hosts := []string{at.IP.String()}
	if n.api.ListensOnAll() {
		hosts = append([]string{hostOf(n.Peer)}, n.Names...)
	}
	for _, host := range hosts {
		if host != "" && served.Leaf.VerifyHostname(host) == nil {
			return "https://" + net.JoinHostPort(host, fmt.Sprint(at.Port)), served.Certificate
		}
	}
	return "", nil
}

// apiEndpoint returns the API's URL and the certificate to trust, for somebody who has opened the console at host.
// It names the API by that host if the certificate covers it, because that name is known to work.
func (n *Node) apiEndpoint(host string) (address string, trusted []byte, err error) {
	served, err := n.cert.Get(nil)
	if err != nil {
		return "", nil, err
	}
	name := (&url.URL{Host: host}).Hostname()
	address = "https://" + host
	if n.console != nil { // the console has a port of its own
		address = "https://" + net.JoinHostPort(name, fmt.Sprint(n.api.Addr().Port))
	}
	elsewhere := n.console != nil && !n.api.ListensOnAll()
	if own, _ := n.advertisedAPI(); own != "" && (elsewhere || served.Leaf.VerifyHostname(name) != nil) {
		address = own
	}
	// The end of the chain is the CA if the certificate file has it, and that outlives a renewal.
	return address, served.Certificate[len(served.Certificate)-1], nil
}

// hostOf returns the host of a HOST:PORT address, or "" if the address is malformed.
func hostOf(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return ""
	}
	return host
}

// httpServers returns the node's open HTTP servers, the API's first.
func (n *Node) httpServers() (all []*https.Server) {
	for _, d := range []*https.Server{n.api, n.console, n.capture.server} {
		if d != nil {
			all = append(all, d)
		}
	}
	return all
}
