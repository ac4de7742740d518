package testbed

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
)

const (
	// router is the router's address on each of its ports.
	router = "10.71.255.254"
	// firstRule is the priority of the first cut's rules, between the kernel's rules 0 and 32766
	// (ip-rule(8)).
	firstRule = 100
	lastRule  = 32000
)

// batch runs ip(8) commands in a namespace, in one process. It continues after a command fails.
func batch(ctx context.Context, namespace string, lines []string) error {
	_, err := command(ctx, strings.Join(lines, "\n")+"\n", "ip", "-force", "-n", namespace, "-batch", "-")
	return err
}

// openRouter creates the namespace that connects all endpoints.
func (l *Bed) openRouter(ctx context.Context) error {
	if _, err := command(ctx, "", "ip", "netns", "add", l.router); err != nil {
		return err
	}
	return inNamespace(l.router, func() error {
		return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0)
	})
}

// addEndpoint creates a namespace with one interface, eth0, which leads to the router.
func (l *Bed) addEndpoint(ctx context.Context, name string, address netip.Addr) (*Endpoint, error) {
	p := &Endpoint{Name: name, lab: l, namespace: l.prefix + "-" + name, address: address}
	if _, err := command(ctx, "", "ip", "netns", "add", p.namespace); err != nil {
		return nil, err
	}
	if err := batch(ctx, l.router, []string{
		fmt.Sprintf("link add %s type veth peer name eth0 netns %s", name, p.namespace),
		fmt.Sprintf("addr add %s/32 dev %s", router, name),
		fmt.Sprintf("link set %s up", name),
		fmt.Sprintf("route add %s dev %s", address, name),
	}); err != nil {
		return nil, err
	}
	return p, batch(ctx, p.namespace, []string{
		"link set lo up",
		fmt.Sprintf("addr add %s/32 dev eth0", address),
		"link set eth0 up",
		fmt.Sprintf("route add %s dev eth0", router),
		"route add default via " + router,
	})
}

// route is one direction between two endpoints.
type route struct{ from, to *Endpoint }

func (w route) String() string { return w.from.Name + ">" + w.to.Name }

// Cut isolates a machine from all others in both directions and, if clients is set, from the clients too.
// Machines and clients added later are not affected.
func (l *Bed) Cut(ctx context.Context, m *Machine, clients bool) (*Fault, error) {
	l.mu.Lock()
	var others []*Endpoint
	for _, other := range l.machines {
		others = append(others, other.Endpoint)
	}
	if clients {
		others = append(others, l.clients...)
	}
	l.mu.Unlock()
	var ways []route
	for _, other := range others {
		if other != m.Endpoint {
			ways = append(ways, route{m.Endpoint, other}, route{other, m.Endpoint})
		}
	}
	return l.cut(ctx, "cut", m.Name, ways)
}

// CutOneWay drops the packets from one endpoint to the other. The reverse direction still works.
func (l *Bed) CutOneWay(ctx context.Context, from, to *Endpoint) (*Fault, error) {
	return l.cut(ctx, "cut one way", route{from, to}.String(), []route{{from, to}})
}

// cut drops the packets on the given routes. Each cut has its own rule number, so cuts may overlap.
func (l *Bed) cut(ctx context.Context, name, where string, ways []route) (*Fault, error) {
	if len(ways) == 0 {
		return nil, fmt.Errorf("%w: %s of %q cuts nothing", ErrConfig, name, where)
	}
	return l.begin(name, where, "", Partition, "", func() (func() error, error) {
		l.mu.Lock()
		l.rules++
		number := firstRule + l.rules
		l.mu.Unlock()
		if number > lastRule {
			return nil, fmt.Errorf("%w: more than %d cuts", ErrConfig, lastRule-firstRule)
		}
		var add, remove []string
		for _, w := range ways {
			rule := fmt.Sprintf("pref %d iif %s to %s blackhole", number, w.from.Name, w.to.address)
			add, remove = append(add, "rule add "+rule), append(remove, "rule del "+rule)
		}
		end := func() error { return batch(context.Background(), l.router, remove) }
		if err := batch(ctx, l.router, add); err != nil {
			return nil, errors.Join(err, end())
		}
		return end, nil
	})
}
