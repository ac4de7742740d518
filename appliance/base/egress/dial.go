package egress

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"syscall"
)

// Dialer says how allowed addresses are reached. The zero value uses the host's resolver and network. Only tests set
// the fields after the first.
type Dialer struct {
	// OnlyNamed reports whether an empty list of networks allows nothing. Otherwise, or if it is nil, that allows the private networks.
	// It is asked for each connection, because finalising an upgrade changes the answer.
	OnlyNamed func() bool

	Resolver *net.Resolver
	// Intercept is called with each allowed address just before the connection, which an error prevents.
	Intercept func(netip.AddrPort) error
	// InMemory is asked first if the host is an allowed IP address. If it returns a connection, no socket is opened.
	InMemory func(netip.AddrPort) net.Conn
}

// allowed returns the networks that are named, or else the default.
func (d Dialer) allowed(named Networks) Networks {
	if len(named) > 0 || (d.OnlyNamed != nil && d.OnlyNamed()) {
		return named
	}
	return PrivateNetworks()
}

// Restrict returns a dial function that connects only to these networks. It checks each resolved address just before
// the connection, so a name cannot resolve differently in between.
func (n Networks) Restrict(d Dialer) func(ctx context.Context, network, address string) (net.Conn, error) {
	sockets := &net.Dialer{Resolver: d.Resolver, Control: func(_, address string, _ syscall.RawConn) error {
		a, err := d.allowed(n).CheckDestination(address)
		if err != nil || d.Intercept == nil {
			return err
		}
		return d.Intercept(a)
	}}
	if d.InMemory == nil {
		return sockets.DialContext
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if a, err := d.allowed(n).CheckDestination(address); err == nil {
			if c := d.InMemory(a); c != nil {
				return c, nil
			}
		}
		return sockets.DialContext(ctx, network, address)
	}
}

// CheckDestination parses an IP address with a port. It returns ErrForbidden unless the node may connect to it.
func (n Networks) CheckDestination(address string) (netip.AddrPort, error) {
	a, err := netip.ParseAddrPort(address)
	if err != nil || !n.Allows(a.Addr()) {
		return a, fmt.Errorf("%w: %s", ErrForbidden, address)
	}
	return a, nil
}
