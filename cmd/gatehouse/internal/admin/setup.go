package admin

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func SetupCommand() cli.Command {
	return cli.Command{
		Name: "setup", Args: "--server URL --ca FILE --code CODE", Online: true, Summary: "create the first administrator with a new node's setup code",
		Manual: `
At its first start a new node prints a setup code and the path of its CA certificate.
This command creates the first tenant and its administrator's key. It also writes the
profile that the other commands use: a JSON file (mode 0600) with the server, the CA and
the key. The profile's path is taken from --profile or $GATEHOUSE_PROFILE, and defaults
to ~/.config/gatehouse/client.json. An existing profile is kept unless you pass --force.

The setup code works only once, and the profile holds the only copy of the key. If the
node's response was lost, repeat the command with the same --idempotency-key within 24
hours to get the key again.

Example:
  gatehouse setup --server https://127.0.0.1:8443 --ca ca.pem --code AAAA-BBBB-CCCC-DDDD-EEEE-FFFF-GG --organisation "First Bank"`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var s api.SetupRequest
			var force bool
			fs.StringVar(&s.Code, "code", "", "the setup `CODE` printed by the node")
			fs.StringVar(&s.Organisation, "organisation", "default", "`NAME` of the first tenant")
			fs.StringVar(&s.Name, "name", "administrator", "`NAME` of the administrator's credential")
			fs.BoolVar(&force, "force", false, "overwrite an existing profile")
			key := cli.DefineIdempotencyKey(fs)
			return func(ctx context.Context, c *cli.Call, args []string) error {
				switch {
				case len(args) > 0 || c.Node.Server == "" || c.Node.CA == "" || s.Code == "":
					return fmt.Errorf("%w: requires --server URL, --ca FILE and --code CODE", cli.ErrUsage)
				case c.Node.KeyFile != "":
					return fmt.Errorf("%w: --key-file cannot be used here, because the node creates the key", cli.ErrUsage)
				}
				return setup(ctx, c, s, *key, force)
			}
		},
	}
}

func setup(ctx context.Context, c *cli.Call, s api.SetupRequest, key string, force bool) error {
	path, _, err := c.Node.Path()
	if err != nil {
		return err
	}
	ca, err := cli.ReadSmall(c.Node.CA, cli.MaxProfile)
	if err != nil {
		return err
	}
	p := cli.Profile{Server: c.Node.Server, CA: string(ca)} // ignore any existing profile
	return createCredential(ctx, c, p, key, path, force, func(ctx context.Context, node *client.Client, key string) (*api.Enrolled, error) {
		return node.Setup(ctx, key, s)
	})
}

// enrolResult is the output for a new client: its key, or the profile that holds the key.
type enrolResult struct {
	Tenant  string     `json:"tenant"`
	Client  api.Client `json:"client"`
	Key     string     `json:"key,omitempty"`
	Profile string     `json:"profile,omitempty"`
}

func (e *enrolResult) describe() string {
	var w strings.Builder
	fmt.Fprintf(&w, "Client %s: %s\n", e.Client.Id, cli.OneLine(e.Client.Name))
	cli.WriteField(&w, "tenant", e.Tenant)
	cli.WriteField(&w, "roles", cli.JoinCommas(e.Client.Roles))
	cli.WriteField(&w, "credential", string(e.Client.Credential))
	if e.Profile != "" {
		cli.WriteField(&w, "profile", e.Profile)
	}
	if e.Key != "" {
		cli.WriteField(&w, "key", e.Key)
		w.WriteString("\nThe key is shown only once; the node stores only its hash.\n")
	}
	return w.String()
}

// createCredential calls do to create a credential. It writes the key to the profile out, or prints it if out
// is empty.
func createCredential(ctx context.Context, c *cli.Call, p cli.Profile, key, out string, force bool,
	do func(context.Context, *client.Client, string) (*api.Enrolled, error)) error {
	node, err := p.Client()
	if err != nil {
		return err
	}
	var file *cli.PrivateFile
	if out != "" {
		if file, err = cli.NewPrivateFile(out, force); err != nil {
			return err
		}
		defer file.Discard()
	}
	if key == "" {
		key = rand.Text()
	}
	made, err := do(ctx, node, key)
	if err != nil {
		return err
	}
	e := &enrolResult{Tenant: made.Tenant, Client: made.Client, Key: cli.ValueOr(made.Key, "")}
	if file != nil {
		p.Key = e.Key
		if err := file.CommitProfile(p); err != nil {
			return fmt.Errorf("client %s has a new key, but %w; run the same command with --idempotency-key %s to get its key again", made.Client.Id, err, key)
		}
		e.Key, e.Profile = "", out
	}
	cli.Show(c, e, (*enrolResult).describe)
	return nil
}
