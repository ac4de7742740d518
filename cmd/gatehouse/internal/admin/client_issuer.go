package admin

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func tokenIssuerCommands() []cli.Command {
	return []cli.Command{
		{
			Name: "client issuer", Online: true, Summary: "show whose OAuth2 access tokens are accepted",
			Manual: `
Prints the identity provider whose access tokens authenticate this tenant's API clients,
and the mapping of a claim's values to roles.

Example:
  gatehouse client issuer`,
			Flags: simpleAction(func(ctx context.Context, n *client.Client) (*api.TokenIssuerStatus, error) { return n.TokenIssuer(ctx) }, describeTokenIssuer),
		},
		{
			Name: "client issuer set", Args: "--issuer URL --audience NAME --map VALUE=ROLE [--map VALUE=ROLE…]", Online: true,
			Summary: "accept the OAuth2 access tokens (JWT) of an identity provider",
			Manual: `
Lets API clients send an access token instead of an API key. A token must be signed with
a key of the issuer, be for the audience, and not have expired. It gets the roles that
--map gives the values of its claim --claim. API keys and certificates keep working.

The node finds the issuer's keys by OpenID Connect discovery, or at --keys-url, and
stores nothing if it cannot fetch them. Every node must be able to reach them ('gatehouse
help run', --provider-allow). With --keys, no node connects to the issuer, and you repeat
this command whenever its keys change. The command replaces all earlier settings.

Example:
  gatehouse client issuer set --issuer https://login.bank.example/realms/systems \
    --audience gatehouse-api --claim realm_access.roles --map kyc-verify=operator`,
			Flags: defineTokenIssuerFlags,
		},
		{
			Name: "client issuer remove", Online: true, Summary: "stop accepting access tokens",
			Manual: `
All access tokens are refused from now on, even those that have not expired.

Example:
  gatehouse client issuer remove`,
			Flags: simpleAction(func(ctx context.Context, n *client.Client) (*api.TokenIssuerStatus, error) {
				return n.RemoveTokenIssuer(ctx)
			}, describeTokenIssuer),
		},
	}
}

func defineTokenIssuerFlags(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
	var p api.TokenIssuer
	fs.StringVar(&p.Issuer, "issuer", "", "the issuer's `URL`, exactly as in the claim iss")
	fs.StringVar(&p.Audience, "audience", "", "`NAME` that the claim aud must contain")
	fs.Func("map", "give a role to tokens with a value in their claim, as `VALUE=ROLE`; may be repeated", appendMapping(&p.Roles))
	claim := fs.String("claim", "", "`CLAIM` whose values are mapped, such as scope or realm_access.roles (default: roles)")
	keysURL := fs.String("keys-url", "", "`URL` of the issuer's JSON Web Key Set (default: from discovery)")
	keys := fs.String("keys", "", "`FILE` with the issuer's JSON Web Key Set")
	authority := fs.String("authority", "", "PEM `FILE` with additional CAs to trust for the issuer")
	return func(ctx context.Context, c *cli.Call, args []string) (err error) {
		if len(args) > 0 || p.Issuer == "" || p.Audience == "" || len(p.Roles) == 0 {
			return fmt.Errorf("%w: requires --issuer URL, --audience NAME and --map VALUE=ROLE", cli.ErrUsage)
		}
		p.Claim, p.KeysUrl = nilIfEmpty(*claim), nilIfEmpty(*keysURL)
		if p.Keys, err = readOptionalText(*keys); err != nil {
			return err
		}
		if p.Authority, err = readOptionalText(*authority); err != nil {
			return err
		}
		return cli.CallAndPrint(c, func(n *client.Client) (*api.TokenIssuerStatus, error) { return n.SetTokenIssuer(ctx, p) }, describeTokenIssuer)
	}
}

// readOptionalText returns the content of a small file, or nil if no file is named.
func readOptionalText(file string) (*string, error) {
	if file == "" {
		return nil, nil
	}
	b, err := cli.ReadSmall(file, maxCAFile)
	if err != nil {
		return nil, err
	}
	b, _, err = transform.Bytes(unicode.BOMOverride(unicode.UTF8.NewDecoder()), b) // PowerShell saves UTF-16
	return new(string(b)), err
}

func describeTokenIssuer(s *api.TokenIssuerStatus) string {
	p := s.Issuer
	if p == nil {
		return "No access tokens are accepted. See 'gatehouse help client issuer set'.\n"
	}
	var w strings.Builder
	fmt.Fprintf(&w, "Issuer %s\n", p.Issuer)
	cli.WriteField(&w, "audience", p.Audience)
	cli.WriteField(&w, "keys", cli.ValueOr(p.KeysUrl, "stored with these settings"))
	cli.WriteField(&w, "claim", cli.ValueOr(p.Claim, ""))
	for _, m := range p.Roles {
		cli.WriteField(&w, string(m.Role), m.Name)
	}
	return w.String()
}
