package admin

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func UserCommands() []cli.Command {
	return append([]cli.Command{
		{
			Name: "user invite", Args: "--role ROLE [--role ROLE…] [--name NAME]", Online: true, Summary: "invite a person to sign in to the console",
			Manual: `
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
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				u := api.UserRequest{}
				roles := defineRoles(fs)
				name := fs.String("name", "", "the person's `NAME`, as shown to colleagues")
				login := fs.String("login", "", "`NAME` to sign in with, without spaces (default: chosen by the person)")
				fs.Func("branch", "`LABEL` under which reports count the user's sessions", func(s string) error { u.Branch = &s; return nil })
				defineOwnBranch(fs, &u.OwnBranch)
				key := cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if len(args) > 0 || len(*roles) == 0 {
						return fmt.Errorf("%w: requires --role ROLE", cli.ErrUsage)
					}
					u.Roles, u.Name, u.Login = *roles, nilIfEmpty(*name), nilIfEmpty(*login)
					return showLink(c, func(n *client.Client) (*api.User, error) { return n.InviteUser(ctx, *key, u) })
				}
			},
		},
		{
			Name: "user list", Online: true, Summary: "list the console users",
			Manual: `
Prints the id, state, roles and names of this tenant's users, and the number of browsers
in which each user is signed in.

Example:
  gatehouse user list --json`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Users, error) { return fetchAllUsers(ctx, n) }, func(all *api.Users) string {
						var w strings.Builder
						for _, u := range all.Users {
							fmt.Fprintf(&w, "%s  %-8s  %d signed in  %s  %s%s\n", u.Id, u.State, u.SignedIn, cli.JoinCommas(u.Roles),
								cli.OneLine(strings.TrimSpace(cli.ValueOr(u.Name, "")+" "+cli.ValueOr(u.Login, ""))), describeBranch(u.Branch, u.OwnBranch))
						}
						return w.String()
					})
				}
			},
		},
		{
			Name: "user branch", Args: "USER LABEL [--own-branch]", Online: true, Summary: "set a user's branch, or limit the user to it",
			Manual: `
Reports count the user's future sessions under the label; an empty one ("") removes it.
With --own-branch, the user sees only that branch's sessions and figures, and can have no
role but operator. --own-branch=false lifts the limit. The user is signed out everywhere.

Example:
  gatehouse user branch usr_06c2t0e6o1qk5f3b2a1s9d8f7g "Old Town" --own-branch`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				var to api.BranchRequest
				defineOwnBranch(fs, &to.OwnBranch)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "USER", "LABEL"); err != nil {
						return err
					}
					to.Branch = args[1]
					return cli.CallAndPrint(c, func(n *client.Client) (*api.User, error) { return n.SetUserBranch(ctx, args[0], to) }, describeUser)
				}
			},
		},
		{
			Name: "user change", Args: "USER --role ROLE [--role ROLE…]", Online: true, Summary: "replace a user's roles",
			Manual: `
Replaces all roles of the user and signs the user out everywhere. The new roles apply
from the next sign-in.

Example:
  gatehouse user change usr_06c2t0e6o1qk5f3b2a1s9d8f7g --role reviewer --role compliance`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				roles := defineRoles(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if len(args) != 1 || len(*roles) == 0 {
						return fmt.Errorf("%w: requires USER and --role ROLE", cli.ErrUsage)
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.User, error) {
						return n.ChangeUser(ctx, args[0], api.UserRoles{Roles: *roles})
					}, describeUser)
				}
			},
		},
		{
			Name: "user disable", Args: "USER", Online: true, Summary: "disable a user immediately",
			Manual: `
The user is signed out everywhere and cannot sign in again. The user's events stay in
the audit log. 'gatehouse user reset' restores access.

Example:
  gatehouse user disable usr_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: userAction(func(ctx context.Context, n *client.Client, user string) (*api.User, error) {
				return n.DisableUser(ctx, user)
			}),
		},
		{
			Name: "user reset", Args: "USER", Online: true, Summary: "reset a user's sign-in credentials",
			Manual: `
Use this command if a user has lost their password, phone or passkey. It revokes all of
the user's sign-in methods and signs the user out everywhere. It then prints a new
invitation link.

Example:
  gatehouse user reset usr_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				key := cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args, "USER"); err != nil {
						return err
					}
					return showLink(c, func(n *client.Client) (*api.User, error) { return n.ResetUser(ctx, *key, args[0]) })
				}
			},
		},
		{
			Name: "user signout", Args: "USER", Online: true, Summary: "sign a user out everywhere",
			Manual: `
Ends the user's sessions in all browsers. The user can sign in again.

Example:
  gatehouse user signout usr_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: userAction(func(ctx context.Context, n *client.Client, user string) (*api.User, error) {
				return n.SignOutUser(ctx, user)
			}),
		},
	}, providerCommands()...)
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
	u, err := do(node)
	if err != nil {
		return err
	}
	if u.Link != nil {
		server, _, _ := strings.Cut(p.Server, ",") // use the first if there are several
		u.Link = nilIfEmpty(strings.TrimRight(strings.TrimSpace(server), "/") + *u.Link)
	}
	cli.Show(c, u, describeUser)
	return nil
}

func userAction(do func(context.Context, *client.Client, string) (*api.User, error)) func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
	return func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
		return func(ctx context.Context, c *cli.Call, args []string) error {
			if err := cli.CheckArgs(args, "USER"); err != nil {
				return err
			}
			return cli.CallAndPrint(c, func(n *client.Client) (*api.User, error) { return do(ctx, n, args[0]) }, describeUser)
		}
	}
}

// nilIfEmpty returns a pointer to s, or nil if s is empty.
func nilIfEmpty(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func defineRoles(fs *flag.FlagSet) *[]api.Role {
	var all []api.Role
	fs.Func("role", "`ROLE` of the user; may be repeated", func(s string) error {
		if !api.Role(s).Valid() {
			return errors.New("the role does not exist")
		}
		all = append(all, api.Role(s))
		return nil
	})
	return &all
}

func fetchAllUsers(ctx context.Context, n *client.Client) (*api.Users, error) {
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

func describeUser(u *api.User) string {
	var w strings.Builder
	fmt.Fprintf(&w, "User %s: %s\n", cli.OneLine(u.Id), u.State)
	if u.Name != nil {
		cli.WriteField(&w, "name", *u.Name)
	}
	if u.Login != nil {
		cli.WriteField(&w, "signs in as", *u.Login)
	}
	cli.WriteField(&w, "roles", cli.JoinCommas(u.Roles))
	if u.Link != nil {
		fmt.Fprintf(&w, "\nThis link works once, until %s:\n\n  %s\n", cli.FormatTime(*u.LinkExpiresAt), cli.OneLine(*u.Link))
	}
	return w.String()
}
