package admin

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func ClientCommands() []cli.Command {
	return append([]cli.Command{
		{
			Name: "client create", Args: "--name NAME --role ROLE [--role ROLE…]", Online: true, Summary: "create an API client",
			Manual: `
Creates an API key for a client of this tenant and prints it once. With --out, the key
is written to a profile (mode 0600) instead. With --certificate, the client
authenticates with that certificate and gets no API key.

Roles: platform_admin, tenant_admin, operator (creates sessions and reads their
decisions), reviewer, compliance, auditor, monitor.

Example:
  gatehouse client create --name "branch 17" --role operator --out branch17.json`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				n := clientCreateFlags{}
				fs.StringVar(&n.request.Name, "name", "", "`NAME` of the client")
				fs.Func("role", "`ROLE` of the client; may be repeated", func(s string) error {
					if !api.Role(s).Valid() {
						return errors.New("the role does not exist")
					}
					n.request.Roles = append(n.request.Roles, api.Role(s))
					return nil
				})
				fs.Func("branch", "`LABEL` under which reports count the client's sessions", func(s string) error { n.request.Branch = &s; return nil })
				defineLimits(fs, &n.request.OwnBranch, &n.request.MinimumApiVersion)
				fs.StringVar(&n.certificate, "certificate", "", "PEM `FILE` with the client's certificate")
				n.out, n.force = defineProfileOutFlags(fs)
				n.key = cli.DefineIdempotencyKey(fs)
				return n.create
			},
		},
		{
			Name: "client list", Online: true, Summary: "list the API clients",
			Manual: `
Prints the id, credential type, roles and name of this tenant's clients, including
revoked ones.

Example:
  gatehouse client list --json`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Clients, error) { return fetchAllClients(ctx, n) }, describeClients)
				}
			},
		},
		clientRotateCommand(),
		{
			Name: "client branch", Args: "CLIENT LABEL", Online: true, Summary: "set the branch under which reports count a client's sessions",
			Manual: `
Several clients may share a label. Existing sessions keep their branch. An empty label
("") removes it.

Example:
  gatehouse client branch cli_06c2t0e6o1qk5f3b2a1s9d8f7g "Old Town"`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error { return setBranch },
		},
		{
			Name: "client limit", Args: "CLIENT [--branch LABEL] [--own-branch] [--minimum-api-version N]", Online: true,
			Summary: "limit a client to its branch, or to newer API versions",
			Manual: `
With --own-branch, the client reaches only the sessions and figures of its branch, and
can have no role but operator. --own-branch=false and --minimum-api-version 1 lift the
limits. What you leave out stays as it is.

Example:
  gatehouse client limit cli_06c2t0e6o1qk5f3b2a1s9d8f7g --own-branch --minimum-api-version 2`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				var to api.ClientLimits
				fs.Func("branch", "`LABEL` of the client's branch", func(s string) error { to.Branch = &s; return nil })
				defineLimits(fs, &to.OwnBranch, &to.MinimumApiVersion)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if len(args) != 1 || to == (api.ClientLimits{}) {
						return fmt.Errorf("%w: requires CLIENT, and --own-branch or --minimum-api-version N", cli.ErrUsage)
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Client, error) { return n.SetClientLimits(ctx, args[0], to) }, describeClient)
				}
			},
		},
		{
			Name: "client revoke", Args: "CLIENT", Online: true, Summary: "revoke a client's credential immediately",
			Manual: `
The client's key or certificate is refused from now on. This cannot be undone. To
restore access, create a new client. The last tenant_admin cannot be revoked.

Example:
  gatehouse client revoke cli_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "CLIENT"); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Client, error) { return n.RevokeClient(ctx, args[0]) }, describeClient)
				}
			},
		},
	}, tokenIssuerCommands()...)
}

func setBranch(ctx context.Context, c *cli.Call, args []string) error {
	if err := cli.CheckArgs(args, "CLIENT", "LABEL"); err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Client, error) { return n.SetBranch(ctx, args[0], args[1]) }, describeClient)
}

// defineLimits defines the flags that limit a client. A flag that is not given leaves its value nil, because an earlier
// node refuses members that it does not know.
func defineLimits(fs *flag.FlagSet, ownBranch **bool, minVersion **int) {
	defineOwnBranch(fs, ownBranch)
	fs.Func("minimum-api-version", "refuse requests for an API version below `N`", func(s string) error {
		n, err := strconv.Atoi(s)
		*minVersion = &n
		return err
	})
}

func defineOwnBranch(fs *flag.FlagSet, own **bool) {
	fs.BoolFunc("own-branch", "reach only the sessions of the branch", func(s string) error {
		is, err := strconv.ParseBool(s)
		*own = &is
		return err
	})
}

// describeBranch returns the branch for a line of a list, or "" if there is none.
func describeBranch(label *string, own *bool) string {
	switch {
	case label == nil:
		return ""
	case cli.ValueOr(own, false):
		return "  only branch " + cli.OneLine(*label)
	}
	return "  branch " + cli.OneLine(*label)
}

func describeClient(c *api.Client) string {
	return describeClients(&api.Clients{Clients: []api.Client{*c}})
}

type clientCreateFlags struct {
	request     api.ClientRequest
	certificate string
	out, key    *string
	force       *bool
}

func (n *clientCreateFlags) create(ctx context.Context, c *cli.Call, args []string) error {
	switch {
	case len(args) > 0 || n.request.Name == "" || len(n.request.Roles) == 0:
		return fmt.Errorf("%w: requires --name NAME and --role ROLE", cli.ErrUsage)
	case n.certificate != "" && *n.out != "":
		return fmt.Errorf("%w: --out saves an API key, but with --certificate there is none", cli.ErrUsage)
	}
	if n.certificate != "" {
		pem, err := cli.ReadSmall(n.certificate, cli.MaxCertificate)
		if err != nil {
			return err
		}
		text := string(pem)
		n.request.Certificate = &text
	}
	p, err := c.Node.LoadProfile()
	if err != nil {
		return err
	}
	return createCredential(ctx, c, p, *n.key, *n.out, *n.force, func(ctx context.Context, node *client.Client, key string) (*api.Enrolled, error) {
		return node.CreateClient(ctx, key, n.request)
	})
}

func fetchAllClients(ctx context.Context, n *client.Client) (*api.Clients, error) {
	all := &api.Clients{Clients: []api.Client{}}
	for cursor := ""; ; {
		page, err := n.Clients(ctx, cursor)
		if err != nil {
			return nil, err
		}
		all.Clients = append(all.Clients, page.Clients...)
		if cursor = cli.ValueOr(page.Next, ""); cursor == "" {
			return all, nil
		}
	}
}

func describeClients(all *api.Clients) string {
	var w strings.Builder
	for _, c := range all.Clients {
		state := "since " + cli.FormatTime(c.CreatedAt)
		if c.RotatedAt != nil {
			state = "rotated " + cli.FormatTime(*c.RotatedAt)
		}
		if c.RevokedAt != nil {
			state = "revoked " + cli.FormatTime(*c.RevokedAt)
		}
		credential := string(c.Credential)
		if c.TokenSubject != nil {
			credential = "token"
		}
		fmt.Fprintf(&w, "%s  %-11s  %-31s  %s  %s", c.Id, credential, state, cli.OneLine(c.Name), cli.JoinCommas(c.Roles))
		if c.TokenSubject != nil {
			fmt.Fprintf(&w, "  subject %s", cli.OneLine(*c.TokenSubject))
		}
		w.WriteString(describeBranch(c.Branch, c.OwnBranch))
		if c.MinimumApiVersion != nil {
			fmt.Fprintf(&w, "  API version %d or later", *c.MinimumApiVersion)
		}
		w.WriteByte('\n')
	}
	return w.String()
}
