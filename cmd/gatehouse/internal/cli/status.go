package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/client"
)

const (
	// askOthersAfter is longer than the two seconds for which a working node waits for its cluster.
	askOthersAfter = 2500 * time.Millisecond
	// statusTimeout gives the other nodes as long, and still ends a command within five seconds.
	statusTimeout = 4700 * time.Millisecond
)

// StatusClient asks for a status in bounded time. A client's own failover waits much longer for a node that hangs.
type StatusClient struct {
	first  string // host of the node that is meant
	usual  *client.Client
	others []*client.Client // one for each further node
}

// NewStatusClient returns a StatusClient for the servers of a configuration.
func (n *NodeFlags) NewStatusClient(config client.Config) (*StatusClient, error) {
	var all []*client.Client
	for _, servers := range append([]string{config.Server}, strings.Split(config.Server, ",")[1:]...) {
		config.Server, config.Version3 = servers, n.Version3
		node, err := client.New(config)
		if err != nil {
			return nil, err
		}
		all = append(all, node)
	}
	n.clients = append(n.clients, all...)
	return &StatusClient{first: all[0].Host(), usual: all[0], others: all[1:]}, nil
}

// StatusClient returns a StatusClient for the profile.
func (n *NodeFlags) StatusClient() (*StatusClient, error) {
	p, err := n.LoadProfile()
	if err != nil {
		return nil, err
	}
	return n.NewStatusClient(p.Config())
}

// Ask calls a method that changes nothing on the first node and, if that is silent, on all others. It returns a warning if
// the answer is another node's.
func Ask[T any](ctx context.Context, s *StatusClient, method func(*client.Client, context.Context) (*T, error)) (v *T, warning string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		from  *client.Client
		value *T
		err   error
	}
	answers := make(chan answer, 1+len(s.others))
	ask := func(node *client.Client) {
		value, err := method(node, ctx)
		answers <- answer{node, value, err}
	}
	go ask(s.usual)
	late, timeout := time.After(askOthersAfter), time.After(statusTimeout)
	for {
		select {
		case <-late:
			for _, node := range s.others {
				go ask(node)
			}
		case a := <-answers:
			if a.err == nil && a.from.Host() != s.first {
				warning = fmt.Sprintf("%s hangs, is down or cannot serve: this is the answer of another node, %s", s.first, a.from.Host())
			}
			if a.err == nil || a.from == s.usual {
				return a.value, warning, a.err
			}
		case <-timeout:
			return nil, "", fmt.Errorf("%w: %s has not answered within five seconds; check the network, or run 'systemctl restart gatehouse' there",
				client.ErrUnreachable, s.usual.Host())
		}
	}
}

// FormatProblem returns an entry of the list of problems as one line.
func FormatProblem(p api.HealthProblem) string {
	return OneLine(manual.Cite(p.Kind+": "+p.Cause+" "+p.Fix, p.Runbook))
}
