package admin

import (
	"cmp"
	"context"
	"crypto/rand"
	"flag"
	"fmt"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func SetupCommand() cli.Command {
	var o setupOptions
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
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.request.Code, "code", "", "the setup `CODE` printed by the node")
			fs.StringVar(&o.request.Organisation, "organisation", "default", "`NAME` of the first tenant")
			fs.StringVar(&o.request.Name, "name", "administrator", "`NAME` of the administrator's credential")
			fs.BoolVar(&o.force, "force", false, "overwrite an existing profile")
		},
		Idempotent: true, Requires: "--server URL, --ca FILE and --code CODE", Run: o.run,
	}
}

type setupOptions struct {
	request api.SetupRequest
	force   bool
}

func (o *setupOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if c.Node.KeyFile != "" {
		return cli.Usagef("--key-file cannot be used here, because the node creates the key")
	}
	path, _, err := c.Node.Path()
	if err != nil {
		return err
	}
	ca, err := cli.ReadText(c.Node.CA, cli.MaxProfile)
	if err != nil {
		return err
	}
	p := cli.Profile{Server: c.Node.Server, CA: string(ca)} // ignore any existing profile
	out := profileOut{path, o.force}
	return out.enrolWith(c, p, func(n *client.Client) (*api.Enrolled, error) { return n.Setup(ctx, c.Key, o.request) })
}

// enrolResult is the output for a new client: its key, or the profile that holds the key.
type enrolResult struct {
	Tenant  string     `json:"tenant"`
	Client  api.Client `json:"client"`
	Key     string     `json:"key,omitempty"`
	Profile string     `json:"profile,omitempty"`
}

func (e *enrolResult) describe() string {
	var w cli.Text
	w.Printf("Client %s: %s\n", e.Client.Id, cli.OneLine(e.Client.Name))
	w.Field("tenant", e.Tenant)
	w.Field("roles", cli.JoinCommas(e.Client.Roles))
	w.Field("credential", string(e.Client.Credential))
	w.NonEmpty("profile", e.Profile)
	if e.Key != "" {
		w.Field("key", e.Key)
		w.WriteString("\nThe key is shown only once; the node stores only its hash.\n")
	}
	return w.String()
}

// profileOut holds the flags that say where the key of a new credential goes.
type profileOut struct {
	path  string
	force bool
}

func (o *profileOut) define(fs *flag.FlagSet) {
	fs.StringVar(&o.path, "out", "", "write the new key to this profile `FILE` instead of printing it")
	fs.BoolVar(&o.force, "force", false, "overwrite an existing file")
}

// enrol is enrolWith for the caller's own profile.
func (o *profileOut) enrol(c *cli.Call, do func(*client.Client) (*api.Enrolled, error)) error {
	p, err := c.Node.LoadProfile()
	if err != nil {
		return err
	}
	return o.enrolWith(c, p, do)
}

// enrolWith calls do, which must use c.Key, to create a credential. It writes p with the new key to the
// file, or prints the key if there is no file.
func (o *profileOut) enrolWith(c *cli.Call, p cli.Profile, do func(*client.Client) (*api.Enrolled, error)) error {
	node, err := p.Client()
	if err != nil {
		return err
	}
	var file *cli.PrivateFile
	if o.path != "" {
		if file, err = cli.NewPrivateFile(o.path, o.force); err != nil {
			return err
		}
		defer file.Discard()
	}
	c.Key = cmp.Or(c.Key, rand.Text()) // chosen here, because an error below names it
	made, err := do(node)
	if awaiting := client.Awaiting(err); awaiting != nil && file != nil {
		p.Key = awaiting.Secret
		if failed := file.CommitProfile(p); failed != nil {
			return fmt.Errorf("%w; %w", failed, err)
		}
		awaiting.Secret = ""
		return fmt.Errorf("the key in %s works only after an approval: %w", o.path, err)
	}
	if err != nil {
		return err
	}
	e := &enrolResult{Tenant: made.Tenant, Client: made.Client, Key: cli.ValueOr(made.Key, "")}
	if file != nil {
		p.Key = e.Key
		if err := file.CommitProfile(p); err != nil {
			return fmt.Errorf("client %s has a new key, but %w; run the same command with --idempotency-key %s to get its key again",
				made.Client.Id, err, c.Key)
		}
		e.Key, e.Profile = "", o.path
	}
	cli.Show(c, e, (*enrolResult).describe)
	return nil
}
