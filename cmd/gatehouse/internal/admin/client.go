package admin

import (
	"context"
	"flag"
	"fmt"
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func ClientCommands() []cli.Command {
	var o clientOptions
	return append([]cli.Command{{
		Name: "client create", Args: "--name NAME --role ROLE [--role ROLE…]", Online: true, Summary: "create an API client",
		Manual: `
Creates an API key for a client of this tenant and prints it once. With --out, the key
is written to a profile (mode 0600) instead. With --certificate, the client
authenticates with that certificate and gets no API key.

Roles: platform_admin, tenant_admin, operator (creates sessions and reads their
decisions), reviewer, compliance, auditor, monitor.

The rules approve a selfie that a client uploads only if the client may vouch. Give
--may-vouch to one that carries nothing but pictures that were taken before staff.

Example:
  gatehouse client create --name "branch 17" --role operator --may-vouch --out branch17.json`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.request.Name, "name", "", "`NAME` of the client")
			defineRoles(fs, &o.request.Roles, "client")
			cli.OptionalVar(fs, &o.request.Branch, "branch", "`LABEL` of the client's branch; an operator then reaches no other")
			defineMayVouch(fs, &o.request.MayVouch)
			defineRetiredLimits(fs, &o.request.OwnBranch, &o.request.MinimumApiVersion)
			fs.StringVar(&o.certificate, "certificate", "", "PEM `FILE` with the client's certificate")
			o.out.define(fs)
		},
		Idempotent: true, Requires: "--name NAME and --role ROLE", Run: o.runCreate,
	}, {
		Name: "client list", Online: true, Summary: "list the API clients",
		Manual: `
Prints the id, credential type, roles and name of this tenant's clients, including
revoked ones.

Example:
  gatehouse client list --json`,
		Run: cli.Online(runClientList, describeClients),
	}, {
		Name: "client rotate", Args: "CLIENT [--overlap-hours N | --end]", Online: true, Summary: "replace a client's API key without an outage",
		Manual: `
Prints a new API key once. With --out, the key is written to a profile (mode 0600)
instead. The client keeps its id, roles and sessions. Its old key works until the overlap
is over, so that you have time to install the new one. --end stops the old keys at once.

If a key has leaked, pass --overlap-hours 0. Only a platform_admin can rotate the key of
a platform_admin.

Example:
  gatehouse client rotate cli_06c2t0e6o1qk5f3b2a1s9d8f7g --overlap-hours 48 --out branch17.json`,
		Flags: func(fs *flag.FlagSet) {
			fs.IntVar(&o.overlapHours, "overlap-hours", 7*24, "keep the old key working for `N` hours, at most 2160")
			fs.BoolVar(&o.end, "end", false, "end the overlap now, and create no key")
			o.out.define(fs)
		},
		Idempotent: true, Run: o.runRotate,
	}, {
		Name:    "client branch",
		Args:    "CLIENT LABEL",
		Online:  true,
		Summary: "set a client's branch",
		Manual: `
Reports count the client's sessions under the label, and an operator reaches only the
sessions and figures of its branch. Several clients may share a label. Existing sessions
keep their branch. An empty label ("") removes it.

Example:
  gatehouse client branch cli_06c2t0e6o1qk5f3b2a1s9d8f7g "Old Town"`,
		Run: cli.Online(runClientBranch, describeClient),
	}, {
		Name:    "client limit",
		Args:    "CLIENT [--may-vouch[=false]] [--branch LABEL]",
		Online:  true,
		Summary: "give or take a client's right to vouch, or set its branch",
		Manual: `
--may-vouch records that the client carries only pictures that were taken before staff.
Its 'attended: true', or the consent channel branch, then lets the rules approve the
selfies that it uploads. A second administrator must approve that. --may-vouch=false
takes the right away at once. What you leave out stays as it is.

Example:
  gatehouse client limit cli_06c2t0e6o1qk5f3b2a1s9d8f7g --may-vouch`,
		Flags: func(fs *flag.FlagSet) {
			cli.OptionalVar(fs, &o.limits.Branch, "branch", "`LABEL` of the client's branch")
			defineMayVouch(fs, &o.limits.MayVouch)
			defineRetiredLimits(fs, &o.limits.OwnBranch, &o.limits.MinimumApiVersion)
		},
		OwnArgs: true,
		Run:     o.runLimit,
	}, {
		Name: "client revoke", Args: "CLIENT", Online: true, Summary: "revoke a client's credential immediately",
		Manual: `
The client's key or certificate is refused from now on. This cannot be undone. To
restore access, create a new client. The last tenant_admin cannot be revoked.

Example:
  gatehouse client revoke cli_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).RevokeClient, describeClient),
	}}, tokenIssuerCommands()...)
}

type clientOptions struct {
	request      api.ClientRequest
	certificate  string
	out          profileOut
	overlapHours int
	end          bool
	limits       api.ClientLimits
}

func (o *clientOptions) runCreate(ctx context.Context, c *cli.Call, _ []string) error {
	if o.certificate != "" && o.out.path != "" {
		return cli.Usagef("--out saves an API key, but with --certificate there is none")
	}
	if o.certificate != "" {
		pem, err := cli.ReadText(o.certificate, cli.MaxCertificate)
		if err != nil {
			return err
		}
		o.request.Certificate = new(string(pem))
	}
	return o.out.enrol(c, func(n *client.Client) (*api.Enrolled, error) { return n.CreateClient(ctx, c.Key, o.request) })
}

func runClientList(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.Clients, error) {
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

func (o *clientOptions) runRotate(ctx context.Context, c *cli.Call, args []string) error {
	if o.end {
		if c.IsSet("overlap-hours") || c.IsSet("out") {
			return cli.Usagef("--end creates no key, so it takes neither --overlap-hours nor --out")
		}
		return cli.CallAndPrint(c, func(n *client.Client) (*api.Client, error) { return n.EndClientOverlap(ctx, args[0]) },
			func(r *api.Client) string {
				return fmt.Sprintf("Client %s: only its newest key works\n", cli.OneLine(r.Id))
			})
	}
	return o.out.enrol(c, func(n *client.Client) (*api.Enrolled, error) {
		return n.RotateClientKey(ctx, c.Key, args[0], api.RotationRequest{OverlapHours: &o.overlapHours})
	})
}

func runClientBranch(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.Client, error) {
	return n.SetBranch(ctx, args[0], args[1])
}

func (o *clientOptions) runLimit(ctx context.Context, c *cli.Call, args []string) error {
	if len(args) != 1 || o.limits == (api.ClientLimits{}) {
		return cli.Usagef("requires CLIENT, and --may-vouch or --branch LABEL")
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Client, error) { return n.SetClientLimits(ctx, args[0], o.limits) }, describeClient)
}

func defineMayVouch(fs *flag.FlagSet, to **bool) {
	defineOptionalBool(fs, to, "may-vouch", "let the client vouch that the customer was there when a selfie was taken")
}

// defineRetiredLimits defines the flags that only a cluster without the safe defaults needs.
func defineRetiredLimits(fs *flag.FlagSet, ownBranch **bool, minVersion **int) {
	defineOwnBranch(fs, ownBranch)
	fs.Func("minimum-api-version", cli.Retired, func(s string) error {
		n, err := strconv.Atoi(s)
		*minVersion = &n
		return err
	})
}

func defineOwnBranch(fs *flag.FlagSet, own **bool) {
	defineOptionalBool(fs, own, "own-branch", cli.Retired)
}

// defineOptionalBool defines a flag whose value stays nil unless it is given, because an earlier node refuses members that it
// does not know.
func defineOptionalBool(fs *flag.FlagSet, to **bool, name, usage string) {
	fs.BoolFunc(name, usage, func(s string) error {
		is, err := strconv.ParseBool(s)
		*to = &is
		return err
	})
}

// describeBranch returns the branch for a line of a list, or "" if there is none.
func describeBranch(label *string) string {
	if label == nil {
		return ""
	}
	return "  branch " + cli.OneLine(*label)
}

func describeClient(c *api.Client) string {
	return describeClients(&api.Clients{Clients: []api.Client{*c}})
}

func describeClients(all *api.Clients) string {
	var w cli.Text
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
		w.Printf("%s  %-11s  %-31s  %s  %s", c.Id, credential, state, cli.OneLine(c.Name), cli.JoinCommas(c.Roles))
		w.PrintOptional("  subject %s", c.TokenSubject)
		w.WriteString(describeBranch(c.Branch))
		if cli.ValueOr(c.MayVouch, false) {
			w.WriteString("  may vouch")
		}
		w.WriteByte('\n')
	}
	return w.String()
}
