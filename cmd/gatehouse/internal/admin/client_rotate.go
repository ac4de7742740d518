package admin

import (
	"context"
	"flag"
	"fmt"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func clientRotateCommand() cli.Command {
	return cli.Command{
		Name: "client rotate", Args: "CLIENT [--overlap-hours N | --end]", Online: true, Summary: "replace a client's API key without an outage",
		Manual: `
Prints a new API key once. With --out, the key is written to a profile (mode 0600)
instead. The client keeps its id, roles and sessions. Its old key works until the overlap
is over, so that you have time to install the new one. --end stops the old keys at once.

If a key has leaked, pass --overlap-hours 0. Only a platform_admin can rotate the key of
a platform_admin.

Example:
  gatehouse client rotate cli_06c2t0e6o1qk5f3b2a1s9d8f7g --overlap-hours 48 --out branch17.json`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			hours := fs.Int("overlap-hours", 7*24, "keep the old key working for `N` hours, at most 2160")
			end := fs.Bool("end", false, "end the overlap now, and create no key")
			out, force := defineProfileOutFlags(fs)
			key := cli.DefineIdempotencyKey(fs)
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args, "CLIENT"); err != nil {
					return err
				}
				if *end {
					rotates := false
					fs.Visit(func(f *flag.Flag) { rotates = rotates || f.Name == "overlap-hours" || f.Name == "out" })
					if rotates {
						return fmt.Errorf("%w: --end creates no key, so it takes neither --overlap-hours nor --out", cli.ErrUsage)
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Client, error) { return n.EndClientOverlap(ctx, args[0]) },
						func(r *api.Client) string {
							return fmt.Sprintf("Client %s: only its newest key works\n", cli.OneLine(r.Id))
						})
				}
				p, err := c.Node.LoadProfile()
				if err != nil {
					return err
				}
				return createCredential(ctx, c, p, *key, *out, *force, func(ctx context.Context, n *client.Client, key string) (*api.Enrolled, error) {
					return n.RotateClientKey(ctx, key, args[0], api.RotationRequest{OverlapHours: hours})
				})
			}
		},
	}
}
