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

func TenantCommands() []cli.Command {
	return append([]cli.Command{
		{
			Name: "tenant create", Args: "--organisation NAME", Online: true, Summary: "create a tenant with its first administrator",
			Manual: `
Creates a tenant with its own, isolated sessions, people, clients and audit log. Prints
the administrator's key once. With --out, the key is written to a profile (mode 0600)
instead.

--test creates a tenant for the developers of a branch system. It accepts only the
pictures from 'specimen test', and each picture triggers a fixed outcome.

--load-test creates a tenant for load tests. It runs real verifications at a lower
priority than all other tenants, and deletes all data after a day.

A tenant's type cannot be changed later.

Example:
  gatehouse tenant create --organisation "Second Bank" --out second.json
  gatehouse tenant create --organisation "Branch developers" --test --out test.json`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				var t api.TenantRequest
				fs.StringVar(&t.Organisation, "organisation", "", "`NAME` of the tenant")
				fs.StringVar(&t.Name, "name", "administrator", "`NAME` of its administrator's credential")
				test := fs.Bool("test", false, "create a test tenant, which accepts only specimens")
				load := fs.Bool("load-test", false, "create a tenant for load tests, which keeps nothing longer than a day")
				out, force := defineProfileOutFlags(fs)
				key := cli.DefineIdempotencyKey(fs)
				return func(ctx context.Context, c *cli.Call, args []string) error {
					switch specimens, loads := api.TenantTestSpecimens, api.TenantTestLoad; {
					case len(args) > 0 || t.Organisation == "":
						return fmt.Errorf("%w: requires --organisation NAME", cli.ErrUsage)
					case *test && *load:
						return fmt.Errorf("%w: --test and --load-test cannot be combined", cli.ErrUsage)
					case *test:
						t.Test = &specimens
					case *load:
						t.Test = &loads
					}
					p, err := c.Node.LoadProfile()
					if err != nil {
						return err
					}
					return createCredential(ctx, c, p, *key, *out, *force, func(ctx context.Context, node *client.Client, key string) (*api.Enrolled, error) {
						return node.CreateTenant(ctx, key, t)
					})
				}
			},
		},
		{
			Name: "tenant list", Online: true, Summary: "list the tenants",
			Manual: `
Prints the id, creation time and organisation of every tenant, and whether it is for
tests, suspended or deleted. Open requests to delete or export it are listed below it.

Example:
  gatehouse tenant list --json`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.Tenants, error) { return n.Tenants(ctx) }, func(all *api.Tenants) string {
						var w strings.Builder
						for _, t := range append(all.Tenants, cli.ValueOr(all.Deleted, nil)...) {
							w.WriteString(describeTenant(&t))
						}
						return w.String()
					})
				}
			},
		},
		quotaCommand(),
		usageCommand(),
	}, tenantLifeCommands()...)
}

// quotaCommand returns the command that sets a tenant's limits.
func quotaCommand() cli.Command {
	return cli.Command{
		Name: "tenant quota", Args: "TENANT", Online: true, Summary: "set a tenant's limits and reserved workers",
		Manual: `
Replaces all limits of the tenant. A limit that you omit is removed. A tenant that
exceeds a limit cannot start new verifications, but its running verifications continue.
Prints the tenant's usage.

The tenant has priority on its reserved workers. While the tenant is idle, other tenants
use those workers. All tenants together can reserve at most 80 % of the workers.

Example:
  gatehouse tenant quota ten_06c2t0e6o1qk5f3b2a1s9d8f7g --verifications-per-minute 60 --faces 1000000`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			perMinute := fs.Int64("verifications-per-minute", 0, "at most `N` verifications in a minute")
			bytes := fs.Int64("bytes", 0, "at most `N` bytes of stored evidence")
			faces := fs.Int64("faces", 0, "at most `N` customers in the face gallery")
			reserved := fs.Int64("reserved-percent", 0, "reserve `N` percent of each node's workers")
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args, "TENANT"); err != nil {
					return err
				}
				q := api.Quota{}
				for _, l := range []struct {
					given *int64
					to    **int64
				}{{perMinute, &q.VerificationsPerMinute}, {bytes, &q.Bytes}, {faces, &q.Faces}, {reserved, &q.ReservedPercent}} {
					switch {
					case *l.given < 0:
						return fmt.Errorf("%w: limits and --reserved-percent must be at least 1", cli.ErrUsage)
					case *l.given > 0:
						*l.to = l.given
					}
				}
				return cli.CallAndPrint(c, func(n *client.Client) (*api.Usage, error) { return n.SetQuota(ctx, args[0], q) }, describeUsage)
			}
		},
	}
}

// usageCommand returns the command that shows a tenant's usage.
func usageCommand() cli.Command {
	return cli.Command{
		Name: "tenant usage", Online: true, Summary: "show your tenant's usage and limits",
		Manual: `
Prints the verifications of the last minute, the size of the stored evidence and the number
of customers in the face gallery, each with its limit.

Example:
  gatehouse tenant usage`,
		Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args); err != nil {
					return err
				}
				return cli.CallAndPrint(c, func(n *client.Client) (*api.Usage, error) { return n.Usage(ctx) }, describeUsage)
			}
		},
	}
}

func describeUsage(u *api.Usage) string {
	var w strings.Builder
	most := func(n *int64) string {
		if n == nil {
			return ", no limit"
		}
		return fmt.Sprintf(" of %d", *n)
	}
	faces := "unknown while the gallery is loading"
	if u.Faces != nil {
		faces = fmt.Sprint(*u.Faces)
	}
	cli.WriteField(&w, "last minute", fmt.Sprintf("%d%s verifications", u.VerificationsLastMinute, most(u.Quota.VerificationsPerMinute)))
	cli.WriteField(&w, "evidence", fmt.Sprintf("%d%s bytes", u.Bytes, most(u.Quota.Bytes)))
	cli.WriteField(&w, "faces", faces+most(u.Quota.Faces))
	if u.Quota.ReservedPercent != nil {
		cli.WriteField(&w, "reserved", fmt.Sprintf("%d %% of the workers", *u.Quota.ReservedPercent))
	}
	return w.String()
}

// defineProfileOutFlags defines the flags of commands that write a new client's profile.
func defineProfileOutFlags(fs *flag.FlagSet) (out *string, force *bool) {
	return fs.String("out", "", "write the new key to this profile `FILE` instead of printing it"), fs.Bool("force", false, "overwrite an existing file")
}
