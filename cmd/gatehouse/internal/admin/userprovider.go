package admin

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// maxCAFile is the API's size limit for a PEM file with CAs.
const maxCAFile = 32 << 10

func providerCommands() []cli.Command {
	return []cli.Command{
		{
			Name: "user provider", Online: true, Summary: "show the identity provider (OpenID Connect)",
			Manual: `
Prints the OpenID Connect provider that signs in this tenant's staff, and the mapping of
the provider's groups to roles.

Example:
  gatehouse user provider`,
			Flags: simpleAction(func(ctx context.Context, n *client.Client) (*api.Provider, error) { return n.Provider(ctx) }, describeProvider),
		},
		{
			Name: "user provider set", Args: "--issuer URL --client ID --group NAME=ROLE [--group NAME=ROLE…]", Online: true,
			Summary: "set the identity provider for console sign-in",
			Manual: `
Lets staff sign in to the console with the bank's own identity provider (OpenID Connect:
Keycloak, AD FS, Entra ID …). An account is created at a person's first sign-in. At
every sign-in, the person gets the roles that --group maps to their groups. A person
without a mapped group cannot sign in. Invited users still sign in as before.

At the provider, register a client for the authorization code flow with PKCE, and allow
the address https://HOST/console/provider for each host name at which the console is
opened. The provider must send the person's groups in the claim named by --claim.

Without --scope the node requests openid, profile, email, and also groups if the provider
lists that scope. Keycloak refuses a listed scope that the client lacks: pass --scope
profile. AD FS needs --scope allatclaims and --form-post. The manual has a recipe for
Keycloak, AD FS and Entra ID (docs/operations/users.md#single-sign-on).

The node connects to the provider only when somebody signs in. The provider's address
must be in a network that the node may connect to ('gatehouse help run',
--provider-allow). Its certificate must come from a CA that the host trusts, or from a
CA in the --authority file. The clocks of the node and the provider must agree to within
a few minutes.

The command replaces all earlier settings. Without --secret-file the client's secret
stays the same. All users who signed in through the provider are signed out.

With --check, the node tries the address, the CA, the client and its secret, and prints
what is wrong. Nothing is stored. It exits with 1 if nobody could sign in.

Example:
  gatehouse user provider set --issuer https://login.bank.example/realms/staff --client gatehouse \
    --secret-file secret.txt --authority bank.pem --group kyc-review=reviewer --group kyc-compliance=compliance`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				p := api.ProviderRequest{}
				fs.StringVar(&p.Issuer, "issuer", "", "issuer `URL` of the provider")
				fs.StringVar(&p.Client, "client", "", "client `ID`, as registered at the provider")
				secret := fs.String("secret-file", "", "`FILE` with the client's secret; - for standard input")
				authority := fs.String("authority", "", "PEM `FILE` with additional CAs to trust for the provider")
				name := fs.String("name", "", "`NAME` shown on the sign-in page (default: the provider's host)")
				claim := fs.String("claim", "", "`CLAIM` that contains the person's groups (default: groups)")
				var scopes []string
				fs.Func("scope", "request this `SCOPE` and openid instead of the default scopes; may be repeated", func(s string) error {
					scopes = append(scopes, strings.Fields(s)...) // providers' manuals separate scopes with spaces
					p.Scopes = &scopes
					return nil
				})
				formPost := fs.Bool("form-post", false, "have the provider answer with a form (response_mode=form_post), as AD FS needs")
				check := fs.Bool("check", false, "only try the settings from the node, and store nothing")
				fs.Func("group", "map a group to a role, as `NAME=ROLE`; may be repeated", appendMapping(&p.Groups))
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if len(args) > 0 || p.Issuer == "" || p.Client == "" || len(p.Groups) == 0 {
						return fmt.Errorf("%w: requires --issuer URL, --client ID and --group NAME=ROLE", cli.ErrUsage)
					}
					p.Name, p.Claim = nilIfEmpty(*name), nilIfEmpty(*claim)
					if *formPost { // earlier releases refuse the field
						p.FormPost = formPost
					}
					if *authority != "" {
						pem, err := cli.ReadSmall(*authority, maxCAFile)
						if err != nil {
							return err
						}
						p.Authority = nilIfEmpty(string(pem))
					}
					if *secret != "" {
						text, err := cli.ReadSecret(ctx, c, *secret, "the client's secret", false)
						if err != nil {
							return err
						}
						p.Secret = &text
					}
					if *check {
						return checkProvider(ctx, c, p)
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Provider, error) { return n.SetProvider(ctx, p) }, describeProvider)
				}
			},
		},
		{
			Name: "user provider remove", Online: true, Summary: "remove the identity provider",
			Manual: `
Removes the identity provider and signs out all users who signed in through it. These
users cannot sign in until a provider is set again.

Example:
  gatehouse user provider remove`,
			Flags: simpleAction(func(ctx context.Context, n *client.Client) (*api.Provider, error) { return n.RemoveProvider(ctx) },
				func(p *api.Provider) string { return fmt.Sprintf("Provider %s: removed\n", cli.OneLine(p.Name)) }),
		},
	}
}

// appendMapping returns the parser of a flag of the form NAME=ROLE.
func appendMapping(to *[]api.ProviderGroup) func(string) error {
	return func(s string) error {
		i := strings.LastIndex(s, "=") // a name may contain "="
		if i < 1 || !api.Role(s[i+1:]).Valid() {
			return fmt.Errorf("%q is not of the form NAME=ROLE with an existing role", s)
		}
		*to = append(*to, api.ProviderGroup{Name: s[:i], Role: api.Role(s[i+1:])})
		return nil
	}
}

func checkProvider(ctx context.Context, c *cli.Call, p api.ProviderRequest) error {
	return cli.CallAndPrint(c, func(n *client.Client) (*api.ProviderCheck, error) {
		found, err := n.CheckProvider(ctx, "", p)
		if err == nil && !found.Passed {
			c.Exit = cli.ExitFailure
		}
		return found, err
	}, func(found *api.ProviderCheck) string {
		var w strings.Builder
		w.WriteString(map[bool]string{true: "The check passed.\n", false: "The check FAILED.\n"}[found.Passed])
		for _, f := range found.Findings {
			cli.WriteField(&w, f.Field, f.Text)
		}
		return w.String()
	})
}

// simpleAction builds a command that has no arguments and no flags of its own.
func simpleAction[T any](do func(context.Context, *client.Client) (*T, error), human func(*T) string) func(*flag.FlagSet) func(context.Context,
	*cli.Call, []string) error {
	return func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
		return func(ctx context.Context, c *cli.Call, args []string) error {
			if err := cli.CheckArgs(args); err != nil {
				return err
			}
			return cli.CallAndPrint(c, func(n *client.Client) (*T, error) { return do(ctx, n) }, human)
		}
	}
}

func describeProvider(p *api.Provider) string {
	var w strings.Builder
	fmt.Fprintf(&w, "Provider %s\n", cli.OneLine(p.Name))
	cli.WriteField(&w, "issuer", p.Issuer)
	cli.WriteField(&w, "client", p.Client)
	if !p.HasSecret {
		cli.WriteField(&w, "secret", "none")
	}
	if p.Scopes != nil {
		cli.WriteField(&w, "scopes", strings.Join(*p.Scopes, " "))
	}
	if p.FormPost != nil && *p.FormPost {
		cli.WriteField(&w, "response", "form_post")
	}
	cli.WriteField(&w, "groups in", p.Claim)
	for _, g := range p.Groups {
		cli.WriteField(&w, string(g.Role), g.Name)
	}
	return w.String()
}
