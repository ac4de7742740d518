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
	var o providerOptions
	return []cli.Command{{
		Name: "user provider", Online: true, Summary: "show the identity provider (OpenID Connect)",
		Manual: `
Prints the OpenID Connect provider that signs in this tenant's staff, and the mapping of
the provider's groups to roles.

Example:
  gatehouse user provider`,
		Run: cli.Method((*client.Client).Provider, describeProvider),
	}, {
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
Keycloak, AD FS and Entra ID (docs/reference/identity-providers.md).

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
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.provider.Issuer, "issuer", "", "issuer `URL` of the provider")
			fs.StringVar(&o.provider.Client, "client", "", "client `ID`, as registered at the provider")
			fs.StringVar(&o.secretFile, "secret-file", "", "`FILE` with the client's secret; - for standard input")
			fs.StringVar(&o.authority, "authority", "", "PEM `FILE` with additional CAs to trust for the provider")
			fs.StringVar(&o.name, "name", "", "`NAME` shown on the sign-in page (default: the provider's host)")
			fs.StringVar(&o.claim, "claim", "", "`CLAIM` that contains the person's groups (default: groups)")
			fs.Func("scope", "request this `SCOPE` and openid instead of the default scopes; may be repeated", func(s string) error {
				o.scopes = append(o.scopes, strings.Fields(s)...) // providers' manuals separate scopes with spaces
				o.provider.Scopes = &o.scopes
				return nil
			})
			fs.BoolVar(&o.formPost, "form-post", false, "have the provider answer with a form (response_mode=form_post), as AD FS needs")
			fs.BoolVar(&o.check, "check", false, "only try the settings from the node, and store nothing")
			fs.Func("group", "map a group to a role, as `NAME=ROLE`; may be repeated", appendMapping(&o.provider.Groups))
		},
		Requires: "--issuer URL, --client ID and --group NAME=ROLE", Run: o.runProviderSet,
	}, {
		Name: "user provider remove", Online: true, Summary: "remove the identity provider",
		Manual: `
Removes the identity provider and signs out all users who signed in through it. These
users cannot sign in until a provider is set again.

Example:
  gatehouse user provider remove`,
		Run: cli.Method((*client.Client).RemoveProvider, describeRemovedProvider),
	}}
}

type providerOptions struct {
	provider                           api.ProviderRequest
	secretFile, authority, name, claim string
	scopes                             []string
	formPost, check                    bool
}

func (o *providerOptions) runProviderSet(ctx context.Context, c *cli.Call, _ []string) error {
	o.provider.Name, o.provider.Claim = cli.NonZero(o.name), cli.NonZero(o.claim)
	o.provider.FormPost = cli.NonZero(o.formPost)
	if o.authority != "" {
		pem, err := cli.ReadText(o.authority, maxCAFile)
		if err != nil {
			return err
		}
		o.provider.Authority = cli.NonZero(string(pem))
	}
	if o.secretFile != "" {
		text, err := cli.ReadSecret(ctx, c, o.secretFile, "the client's secret", false)
		if err != nil {
			return err
		}
		o.provider.Secret = &text
	}
	if o.check {
		return checkProvider(ctx, c, o.provider)
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Provider, error) { return n.SetProvider(ctx, o.provider) }, describeProvider)
}

func describeRemovedProvider(p *api.Provider) string {
	return fmt.Sprintf("Provider %s: removed\n", cli.OneLine(p.Name))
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
		var w cli.Text
		w.WriteString(map[bool]string{true: "The check passed.\n", false: "The check FAILED.\n"}[found.Passed])
		for _, f := range found.Findings {
			w.Field(f.Field, f.Text)
		}
		return w.String()
	})
}

func describeProvider(p *api.Provider) string {
	var w cli.Text
	w.Printf("Provider %s\n", cli.OneLine(p.Name))
	w.Field("issuer", p.Issuer)
	w.Field("client", p.Client)
	w.FieldIf(!p.HasSecret, "secret", "none")
	if p.Scopes != nil {
		w.Field("scopes", strings.Join(*p.Scopes, " "))
	}
	w.FieldIf(cli.ValueOr(p.FormPost, false), "response", "form_post")
	w.Field("groups in", p.Claim)
	for _, g := range p.Groups {
		w.Field(string(g.Role), g.Name)
	}
	return w.String()
}
