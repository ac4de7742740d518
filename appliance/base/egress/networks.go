// Package egress limits the addresses that a node connects to on behalf of a tenant: webhook
// receivers, connectors and identity providers. It also sends the signed requests of the first two.
package egress

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
)

var (
	// ErrNetwork means that a string is not a network that events may be sent to.
	ErrNetwork = errors.New("not a usable network")
	// ErrForbidden means that an address is in none of the allowed networks.
	ErrForbidden = errors.New("this address is not allowed")
)

// Networks is a list of networks that events may be sent to.
type Networks []netip.Prefix

// PrivateNetworks returns the private networks of RFC 1918 and, for IPv6, RFC 4193.
func PrivateNetworks() Networks {
	return mustParseNetworks("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7")
}

// blockedNetworks returns the networks that no configuration can allow: those that expose a host's own
// secrets, and those that address all hosts of a network.
func blockedNetworks() Networks {
	return mustParseNetworks(
		"0.0.0.0/8", "::/128", // this host (RFC 1122, 4291)
		"169.254.0.0/16", "fe80::/10", // link-local: metadata of AWS, Azure, Google, Oracle
		"224.0.0.0/4", "255.255.255.255/32", "ff00::/8", // multicast, broadcast
		"fd00:ec2::/32",      // AWS metadata over IPv6
		"fd20:ce::/32",       // Google metadata
		"100.100.100.200/32", // Alibaba metadata
		"168.63.129.16/32",   // Azure metadata
	)
}

func mustParseNetworks(all ...string) Networks {
	n := make(Networks, len(all))
	for i, s := range all {
		n[i] = netip.MustParsePrefix(s)
	}
	return n
}

// ParseNetwork parses a network, such as 10.1.0.0/16, or a single address. Error: ErrNetwork.
func ParseNetwork(s string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(s)
	if !strings.Contains(s, "/") {
		var a netip.Addr
		if a, err = netip.ParseAddr(s); err == nil {
			p, err = a.Prefix(a.BitLen())
		}
	}
	if err != nil || p.Addr().Is4In6() {
		return p, fmt.Errorf("%w: %q; use the form 10.1.0.0/16", ErrNetwork, s)
	}
	p = p.Masked()
	for _, n := range blockedNetworks() {
		if n.Bits() <= p.Bits() && n.Contains(p.Addr()) {
			return p, fmt.Errorf("%w: %s is link-local, multicast or a cloud's metadata service, and is never allowed", ErrNetwork, s)
		}
	}
	return p, nil
}

// Allows reports whether the node may connect to a. A loopback address is allowed only by a loopback network,
// not by a wider network that happens to include it.
func (n Networks) Allows(a netip.Addr) bool {
	a = a.Unmap()
	if a.IsLoopback() && !slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Addr().IsLoopback() && p.Contains(a) }) {
		return false
	}
	return n.contains(a) && !IsBlocked(a)
}

// IsBlocked reports whether a is an address that no list can allow.
func IsBlocked(a netip.Addr) bool { return blockedNetworks().contains(a) }

func (n Networks) contains(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	return slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Contains(a) })
}

// maxURL is the state's limit on the length of a URL.
const maxURL = 2048

// CheckAddress returns an error if text is not a URL that s may send to. It resolves no name: Post checks the
// address of each connection.
func (s Sender) CheckAddress(text string) error {
	bad := func(what string, args ...any) error {
		return problem.New(problem.BadValue, what, args...).WithField("url")
	}
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || len(text) > maxURL || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r >= 0x7f }):
		return bad("url must be an address such as https://branch.bank.example/hooks, of at most %d characters", maxURL)
	case u.User != nil:
		return bad("url must not contain a name or a password: the signature authenticates the sender")
	case u.Fragment != "":
		return bad("url must not contain a fragment (#)")
	}
	a, err := netip.ParseAddr(u.Hostname())
	literal := err == nil
	switch local := u.Hostname() == "localhost" || literal && a.IsLoopback(); {
	case u.Scheme != "https" && !(u.Scheme == "http" && local):
		return bad("url must begin with https://; http:// is allowed only to the node itself (127.0.0.1)")
	case literal && IsBlocked(a):
		return bad("nothing may be sent to %s: it is link-local, multicast or a cloud's metadata service", a)
	case literal && !s.Dialer.allowed(s.Allow).Allows(a):
		return bad("this node may not send to %s: its operator can allow the network with 'gatehouse run --webhook-allow'", a)
	}
	return nil
}
