package admin

import (
	"context"
	"errors"
	"flag"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func UserCommands() []cli.Command {
	var o userOptions
	return append([]cli.Command{{
		Name: "user invite", Args: "--role ROLE [--role ROLE…] [--name NAME]", Online: true, Summary: "invite a person to sign in to the console",
		Manual: `
Needs --name or --login.
Prints a link that works once, within 24 hours. Send it to the person, who opens it in a
browser and chooses how to sign in: with a password and an authenticator app, or with a
passkey.

The link uses the server address from the profile or from --server. Use a host name that
the person can open: passkeys do not work for IP addresses. If the console has an
address of its own ('gatehouse run --console'), use that address in the link.

Roles: platform_admin, tenant_admin, operator (branch), reviewer, compliance, auditor,
monitor. Administrators and compliance staff must set up a sign-in method before they
can use the console. Users with other roles can look around before they set one up.

Example:
  gatehouse user invite --role reviewer --name "Anna Meyer"`,
		Flags: func(fs *flag.FlagSet) {
			defineRoles(fs, &o.roles, "user")
			fs.StringVar(&o.name, "name", "", "the person's `NAME`, as shown to colleagues")
			fs.StringVar(&o.login, "login", "", "`NAME` to sign in with, without spaces (default: chosen by the person)")
			cli.OptionalVar(fs, &o.invitation.Branch, "branch", "`LABEL` of the user's branch; a teller then sees no other")
			defineOwnBranch(fs, &o.invitation.OwnBranch)
		},
		Idempotent: true, Requires: "--role ROLE", Run: o.runInvite,
	}, {
		Name: "user list", Online: true, Summary: "list the console users",
		Manual: `
Prints the id, state, roles and names of this tenant's users, and the number of browsers
in which each user is signed in.

Example:
  gatehouse user list --json`,
		Run: cli.Online(runUserList, describeUsers),
	}, {
		Name:    "user branch",
		Args:    "USER LABEL",
		Online:  true,
		Summary: "set a user's branch",
		Manual: `
Reports count the user's future sessions under the label; an empty one ("") removes it.
A teller sees only that branch's sessions and figures. The user is signed out everywhere.

Example:
  gatehouse user branch usr_06c2t0e6o1qk5f3b2a1s9d8f7g "Old Town"`,
		Flags: func(fs *flag.FlagSet) { defineOwnBranch(fs, &o.branch.OwnBranch) },
		Run:   o.runBranch,
	}, {
		Name: "user change", Args: "USER --role ROLE [--role ROLE…]", Online: true, Summary: "replace a user's roles",
		Manual: `
Replaces all roles of the user and signs the user out everywhere. The new roles apply
from the next sign-in.

Example:
  gatehouse user change usr_06c2t0e6o1qk5f3b2a1s9d8f7g --role reviewer --role compliance`,
		Flags:    func(fs *flag.FlagSet) { defineRoles(fs, &o.roles, "user") },
		Requires: "USER and --role ROLE", Run: cli.Online(o.runChange, describeUser),
	}, {
		Name: "user disable", Args: "USER", Online: true, Summary: "disable a user immediately",
		Manual: `
The user is signed out everywhere and cannot sign in again. The user's events stay in
the audit log. 'gatehouse user reset' restores access.

Example:
  gatehouse user disable usr_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).DisableUser, describeUser),
	}, {
		Name: "user reset", Args: "USER", Online: true, Summary: "reset a user's sign-in credentials",
		Manual: `
Use this command if a user has lost their password, phone or passkey. It revokes all of
the user's sign-in methods and signs the user out everywhere. It then prints a new
invitation link.

Example:
  gatehouse user reset usr_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Idempotent: true, Run: runUserReset,
	}, {
		Name: "user signout", Args: "USER", Online: true, Summary: "sign a user out everywhere",
		Manual: `
Ends the user's sessions in all browsers. The user can sign in again.

Example:
  gatehouse user signout usr_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).SignOutUser, describeUser),
	}}, providerCommands()...)
}

type userOptions struct {
	invitation  api.UserRequest
	roles       []api.Role
	name, login string
	branch      api.BranchRequest
}

func (o *userOptions) runInvite(ctx context.Context, c *cli.Call, _ []string) error {
	o.invitation.Roles, o.invitation.Name, o.invitation.Login = o.roles, cli.NonZero(o.name), cli.NonZero(o.login)
	return showLink(c, func(n *client.Client) (*api.User, error) { return n.InviteUser(ctx, c.Key, o.invitation) })
}

func runUserList(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.Users, error) {
	all := &api.Users{Users: []api.User{}}
	for cursor := ""; ; {
		page, err := n.Users(ctx, cursor)
		if err != nil {
			return nil, err
		}
		all.Users = append(all.Users, page.Users...)
		if cursor = cli.ValueOr(page.Next, ""); cursor == "" {
			return all, nil
		}
	}
}

func describeUsers(all *api.Users) string {
	var w cli.Text
	for _, u := range all.Users {
		w.Printf("%s  %-8s  %d signed in  %s  %s%s\n", u.Id, u.State, u.SignedIn, cli.JoinCommas(u.Roles),
			cli.OneLine(strings.TrimSpace(cli.ValueOr(u.Name, "")+" "+cli.ValueOr(u.Login, ""))), describeBranch(u.Branch))
	}
	return w.String()
}

func (o *userOptions) runBranch(ctx context.Context, c *cli.Call, args []string) error {
	o.branch.Branch = args[1]
	return cli.CallAndPrint(c, func(n *client.Client) (*api.User, error) { return n.SetUserBranch(ctx, args[0], o.branch) }, describeUser)
}

func (o *userOptions) runChange(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.User, error) {
	return n.ChangeUser(ctx, args[0], api.UserRoles{Roles: o.roles})
}

func runUserReset(ctx context.Context, c *cli.Call, args []string) error {
	return showLink(c, func(n *client.Client) (*api.User, error) { return n.ResetUser(ctx, c.Key, args[0]) })
}

// showLink prints a user with the sign-in link. It prefixes the link with the address that was called,
// because the node does not know by which address the console is reached.
func showLink(c *cli.Call, do func(*client.Client) (*api.User, error)) error {
	p, err := c.Node.LoadProfile()
	if err != nil {
		return err
	}
	node, err := p.Client()
	if err != nil {
		return err
	}
	server, _, _ := strings.Cut(p.Server, ",") // use the first if there are several
	server = strings.TrimRight(strings.TrimSpace(server), "/")

	u, err := do(node)
	if awaiting := client.Awaiting(err); awaiting != nil && awaiting.Secret != "" {
		awaiting.Secret = server + awaiting.Secret
	}
	if err != nil {
		return err
	}
	if u.Link != nil {
		u.Link = new(server + *u.Link)
	}
	cli.Show(c, u, describeUser)
	return nil
}

func defineRoles(fs *flag.FlagSet, all *[]api.Role, owner string) {
	fs.Func("role", "`ROLE` of the "+owner+"; may be repeated", func(s string) error {
		if !api.Role(s).Valid() {
			return errors.New("the role does not exist")
		}
		*all = append(*all, api.Role(s))
		return nil
	})
}

func describeUser(u *api.User) string {
	var w cli.Text
	w.Printf("User %s: %s\n", cli.OneLine(u.Id), u.State)
	w.Optional("name", u.Name)
	w.Optional("signs in as", u.Login)
	w.Field("roles", cli.JoinCommas(u.Roles))
	if u.Link != nil {
		w.Printf("\nThis link works once, until %s:\n\n  %s\n", cli.FormatTime(*u.LinkExpiresAt), cli.OneLine(*u.Link))
	}
	return w.String()
}
