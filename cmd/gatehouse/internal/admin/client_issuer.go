package admin

import (
	"context"
	"flag"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func tokenIssuerCommands() []cli.Command {
	var o tokenIssuerOptions
	return []cli.Command{{
		Name: "client issuer", Online: true, Summary: "show whose OAuth2 access tokens are accepted",
		Manual: `
Prints the identity provider whose access tokens authenticate this tenant's API clients,
and the mapping of a claim's values to roles.

Example:
  gatehouse client issuer`,
		Run: cli.Method((*client.Client).TokenIssuer, describeTokenIssuer),
	}, {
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
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.issuer.Issuer, "issuer", "", "the issuer's `URL`, exactly as in the claim iss")
			fs.StringVar(&o.issuer.Audience, "audience", "", "`NAME` that the claim aud must contain")
			fs.Func("map", "give a role to tokens with a value in their claim, as `VALUE=ROLE`; may be repeated", appendMapping(&o.issuer.Roles))
			fs.StringVar(&o.claim, "claim", "", "`CLAIM` whose values are mapped, such as scope or realm_access.roles (default: roles)")
			fs.StringVar(&o.keysUrl, "keys-url", "", "`URL` of the issuer's JSON Web Key Set (default: from discovery)")
			fs.StringVar(&o.keys, "keys", "", "`FILE` with the issuer's JSON Web Key Set")
			fs.StringVar(&o.authority, "authority", "", "PEM `FILE` with additional CAs to trust for the issuer")
		},
		Requires: "--issuer URL, --audience NAME and --map VALUE=ROLE", Run: o.runIssuerSet,
	}, {
		Name: "client issuer remove", Online: true, Summary: "stop accepting access tokens",
		Manual: `
All access tokens are refused from now on, even those that have not expired.

Example:
  gatehouse client issuer remove`,
		Run: cli.Method((*client.Client).RemoveTokenIssuer, describeTokenIssuer),
	}}
}

type tokenIssuerOptions struct {
	issuer                          api.TokenIssuer
	claim, keysUrl, keys, authority string
}

func (o *tokenIssuerOptions) runIssuerSet(ctx context.Context, c *cli.Call, _ []string) (err error) {
	o.issuer.Claim, o.issuer.KeysUrl = cli.NonZero(o.claim), cli.NonZero(o.keysUrl)
	if o.issuer.Keys, err = readOptionalText(o.keys); err != nil {
		return err
	}
	if o.issuer.Authority, err = readOptionalText(o.authority); err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.TokenIssuerStatus, error) { return n.SetTokenIssuer(ctx, o.issuer) }, describeTokenIssuer)
}

// readOptionalText returns the content of a small file, or nil if no file is named.
func readOptionalText(file string) (*string, error) {
	if file == "" {
		return nil, nil
	}
	b, err := cli.ReadText(file, maxCAFile)
	if err != nil {
		return nil, err
	}
	return new(string(b)), nil
}

func describeTokenIssuer(s *api.TokenIssuerStatus) string {
	p := s.Issuer
	if p == nil {
		return "No access tokens are accepted. See 'gatehouse help client issuer set'.\n"
	}
	var w cli.Text
	w.Printf("Issuer %s\n", p.Issuer)
	w.Field("audience", p.Audience)
	w.Field("keys", cli.ValueOr(p.KeysUrl, "stored with these settings"))
	w.Field("claim", cli.ValueOr(p.Claim, ""))
	for _, m := range p.Roles {
		w.Field(string(m.Role), m.Name)
	}
	return w.String()
}
