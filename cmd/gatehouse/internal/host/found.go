package host

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer"
)

// foundTimeout is far more than a first start takes, even with the plans of a GPU.
const foundTimeout = 10 * time.Minute

// FoundCommand is the one step of a cluster with --peers that no configuration can do.
func FoundCommand() cli.Command {
	var o foundOptions
	return cli.Command{
		Name:    "cluster found",
		Args:    "[--config FILE] --organisation NAME",
		Plain:   true,
		Summary: "found the cluster of nodes that start with --peers",
		Manual: `
Nodes that start with --peers and have no data wait, because their disks may only be
missing. Run this command once, on the first of the peers and as its user, while all of
them wait. That node founds the cluster, and the others join it.

The command also does the work of 'gatehouse setup': it creates the first tenant, and
prints its administrator's profile. Save that output with mode 600. It holds the only
lasting copy of the key. For 24 hours, the same command prints it again, and changes
nothing.

Nothing is founded if a peer does not answer, has another secret, is a member, or has
the key file of a former member. See docs/operations/containers.md.

Exit codes: 0 founded; 1 failure; 2 wrong usage; 3 nothing was founded: the message
says why.

Example:
  (umask 077; set -C; kubectl exec gatehouse-0 -- gatehouse cluster found --organisation "First Bank" >admin.json)`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.file, "config", installer.ConfigFile, "the node's configuration `FILE`")
			fs.StringVar(&o.request.Organisation, "organisation", "", "`NAME` of the first tenant")
			fs.StringVar(&o.request.Name, "name", "administrator", "`NAME` of the administrator's credential")
		},
		Requires: "--organisation NAME",
		Run:      o.run,
	}
}

type foundOptions struct {
	file    string
	request api.SetupRequest
}

func (o *foundOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	r, err := configFlagsForArgs([]string{o.file})
	if err != nil {
		return err
	}
	if _, err := r.loadSettings(); err != nil {
		return err
	}
	if !r.config.Peers.IsSet() {
		return cli.Usagef("%s has no peers; such a node founds its cluster at its first start, and prints the code for 'gatehouse setup'", o.file)
	}
	newcomer, err := r.config.Newcomer()
	if err != nil {
		return err
	}
	o.request.Code, err = newcomer.OrderFounding(ctx)
	if errors.Is(err, offline.ErrNotFounded) {
		return c.FailWithCode(err, cli.ExitRefused)
	}
	if err != nil {
		return err
	}

	profile, err := o.setUp(ctx, &r.config, newcomer.Peer)
	if refusal, ok := errors.AsType[*client.Problem](err); ok && isSetUpAlready(refusal) {
		return c.FailWithCode(offline.ErrFoundedBefore, cli.ExitRefused)
	}
	if err != nil {
		return fmt.Errorf("the cluster is not set up: %w; then repeat this command", err)
	}
	text, err := json.MarshalIndent(profile, "", "  ")
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(c.Out, "%s\n", text); err != nil {
		return fmt.Errorf("the profile cannot be printed: %w; repeat this command within 24 hours", err)
	}
	fmt.Fprintln(c.Err, "The cluster is founded, and the other nodes join it. Keep the profile: after 24 hours, it holds the only copy of the key.")
	return nil
}

// isSetUpAlready reports whether a setup was refused because an earlier one has succeeded, long ago or with other flags.
func isSetUpAlready(p *client.Problem) bool {
	kind := problem.Kind(strings.TrimPrefix(p.Type, "urn:gatehouse:problem:"))
	return kind == problem.SetUpAlready || kind == problem.KeyReused
}

// setUp creates the first tenant as soon as the node serves, and returns its administrator's profile.
func (o *foundOptions) setUp(ctx context.Context, config *appliance.Config, peer string) (*cli.Profile, error) {
	ctx, cancel := context.WithTimeout(ctx, foundTimeout)
	defer cancel()
	for {
		profile, err := o.trySetUp(ctx, config, peer)
		var answer *client.Problem
		refused := errors.As(err, &answer) && answer.Status < http.StatusInternalServerError
		if err == nil || refused {
			return profile, err
		}
		if task.Sleep(ctx, 250*time.Millisecond) != nil {
			return nil, fmt.Errorf("the node has not started (%w): see its log", err)
		}
	}
}

func (o *foundOptions) trySetUp(ctx context.Context, config *appliance.Config, peer string) (*cli.Profile, error) {
	ca, err := os.ReadFile(membership.APIFiles{Data: config.Data}.Own())
	if err != nil {
		return nil, err
	}
	profile := &cli.Profile{Server: publicURL(config, peer), CA: string(ca)}
	// The public name may be a load balancer's, which sends nothing to a node that is not set up.
	local := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, config.Listen)
	}
	node, err := client.New(client.Config{Server: profile.Server, CA: ca, Dial: local, Once: true})
	if err != nil {
		return nil, err
	}
	defer node.CloseIdleConnections()

	idempotencyKey := fmt.Sprintf("%x", sha256.Sum256([]byte("found "+o.request.Code))) // a repetition gets the same credential
	made, err := node.Setup(ctx, idempotencyKey, o.request)
	if err != nil {
		return nil, err
	}
	profile.Key = cli.ValueOr(made.Key, "")
	return profile, nil
}

// publicURL returns the API's address under the first of the node's names that its certificate covers.
func publicURL(config *appliance.Config, peer string) string {
	peerHost, _, _ := net.SplitHostPort(peer)
	names := append(slices.Clone(config.Names), peerHost)
	if pair, err := tls.LoadX509KeyPair(config.Certificate, config.Key); err == nil { // the node's own has all names
		for _, name := range pair.Leaf.DNSNames {
			names = append(names, strings.Replace(name, "*", membership.PeerName(peer), 1))
		}
		names = slices.DeleteFunc(names, func(name string) bool { return pair.Leaf.VerifyHostname(name) != nil })
	}
	_, port, _ := net.SplitHostPort(config.Listen)
	return "https://" + net.JoinHostPort(append(names, peerHost)[0], port)
}

// awaitCluster waits until a node with peers has something to start. It returns nil if it is stopped meanwhile.
func (r *runFlags) awaitCluster(ctx context.Context, c *cli.Call) error {
	err := appliance.AwaitCluster(ctx, r.config, func(address string) {
		if c.JSON || c.JSONL {
			c.Print(map[string]any{"waiting": true, "address": "https://" + address})
		} else {
			fmt.Fprintf(c.Out, "gatehouse %s has no data: it looks for its cluster, and serves only probes on https://%s\n", c.Build.Version, address)
		}
		if _, err := daemon.SdNotify(false, daemon.SdNotifyReady+"\nSTATUS=waits for its cluster"); err != nil {
			r.config.Log.Warn("cannot notify the service manager that the node waits", "error", err)
		}
	})
	if ctx.Err() != nil {
		return nil
	}
	return err
}
