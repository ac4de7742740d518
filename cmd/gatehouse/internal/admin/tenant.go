package admin

import (
	"context"
	"flag"
	"fmt"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

func TenantCommands() []cli.Command {
	var o tenantOptions
	return append([]cli.Command{{
		Name: "tenant create", Args: "--organisation NAME", Online: true, Summary: "create a tenant with its first administrator",
		Manual: `
Creates a tenant with its own, isolated sessions, people, clients and audit log. Prints
the administrator's key once. With --out, the key is written to a profile (mode 0600)
instead.

--test creates a tenant for the developers of a branch system. It accepts only the
pictures from 'specimen test', and each picture triggers a fixed outcome.

--load-test creates a tenant for load tests. It runs real verifications at a lower
priority than all other tenants, and deletes all data after a day. Of one person's
sessions with the same kind and result, only the latest 100 stay that long.

A tenant's type cannot be changed later.

Example:
  gatehouse tenant create --organisation "Second Bank" --out second.json
  gatehouse tenant create --organisation "Branch developers" --test --out test.json`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.request.Organisation, "organisation", "", "`NAME` of the tenant")
			fs.StringVar(&o.request.Name, "name", "administrator", "`NAME` of its administrator's credential")
			fs.BoolVar(&o.test, "test", false, "create a test tenant, which accepts only specimens")
			fs.BoolVar(&o.loadTest, "load-test", false, "create a tenant for load tests, which keeps nothing longer than a day")
			o.out.define(fs)
		},
		Idempotent: true, Requires: "--organisation NAME", Run: o.runCreate,
	}, {
		Name: "tenant list", Online: true, Summary: "list the tenants",
		Manual: `
Prints the id, creation time and organisation of every tenant, and whether it is for
tests, suspended or deleted. Open requests to delete or export it are listed below it.

Example:
  gatehouse tenant list --json`,
		Run: cli.Method((*client.Client).Tenants, describeTenants),
	}, {
		Name: "tenant quota", Args: "TENANT", Online: true, Summary: "set a tenant's limits and reserved workers",
		Manual: `
Replaces all limits of the tenant. A limit that you omit is removed. A tenant that
exceeds a limit cannot start new verifications, but its running verifications continue.
Prints the tenant's usage.

The tenant has priority on its reserved workers. While the tenant is idle, other tenants
use those workers. All tenants together can reserve at most 80 % of the workers.

Example:
  gatehouse tenant quota ten_06c2t0e6o1qk5f3b2a1s9d8f7g --verifications-per-minute 60 --faces 1000000`,
		Flags: func(fs *flag.FlagSet) {
			fs.Int64Var(&o.perMinute, "verifications-per-minute", 0, "at most `N` verifications in a minute")
			fs.Int64Var(&o.bytes, "bytes", 0, "at most `N` bytes of stored evidence")
			fs.Int64Var(&o.faces, "faces", 0, "at most `N` customers in the face gallery")
			fs.Int64Var(&o.reservedPercent, "reserved-percent", 0, "reserve `N` percent of each node's workers")
		},
		Run: o.runQuota,
	}, {
		Name: "tenant usage", Online: true, Summary: "show your tenant's usage and limits",
		Manual: `
Prints the verifications of the last minute, the size of the stored evidence and the number
of customers in the face gallery, each with its limit.

Example:
  gatehouse tenant usage`,
		Run: cli.Method((*client.Client).Usage, describeUsage),
	}}, tenantLifeCommands()...)
}

type tenantOptions struct {
	request                                  api.TenantRequest
	test, loadTest                           bool
	out                                      profileOut
	perMinute, bytes, faces, reservedPercent int64
}

func (o *tenantOptions) runCreate(ctx context.Context, c *cli.Call, _ []string) error {
	switch {
	case o.test && o.loadTest:
		return cli.Usagef("--test and --load-test cannot be combined")
	case o.test:
		o.request.Test = new(api.TenantTestSpecimens)
	case o.loadTest:
		o.request.Test = new(api.TenantTestLoad)
	}
	return o.out.enrol(c, func(n *client.Client) (*api.Enrolled, error) { return n.CreateTenant(ctx, c.Key, o.request) })
}

func describeTenants(all *api.Tenants) string {
	return cli.DescribeEach(append(all.Tenants, cli.ValueOr(all.Deleted, nil)...), describeTenant)
}

func (o *tenantOptions) runQuota(ctx context.Context, c *cli.Call, args []string) error {
	if min(o.perMinute, o.bytes, o.faces, o.reservedPercent) < 0 {
		return cli.Usagef("limits and --reserved-percent must be at least 1")
	}
	q := api.Quota{VerificationsPerMinute: cli.NonZero(o.perMinute), Bytes: cli.NonZero(o.bytes), Faces: cli.NonZero(o.faces),
		ReservedPercent: cli.NonZero(o.reservedPercent)}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Usage, error) { return n.SetQuota(ctx, args[0], q) }, describeUsage)
}

// formatSize uses decimal units, so that a round number given to --bytes stays round.
func formatSize(bytes int64) string {
	switch {
	case bytes >= 1e9:
		return fmt.Sprintf("%.1f GB", float64(bytes)/1e9)
	case bytes >= 1e6:
		return fmt.Sprintf("%.1f MB", float64(bytes)/1e6)
	}
	return cli.Plural(int(bytes), "byte")
}

func describeUsage(u *api.Usage) string {
	var w cli.Text
	count := func(n int64) string { return fmt.Sprint(n) }
	most := func(n *int64, format func(int64) string) string {
		if n == nil {
			return ", no limit"
		}
		return " of " + format(*n)
	}
	faces := "unknown while the gallery is loading"
	if u.Faces != nil {
		faces = fmt.Sprint(*u.Faces)
	}
	w.Field("last minute", cli.Plural(int(u.VerificationsLastMinute), "verification")+most(u.Quota.VerificationsPerMinute, count))
	w.Field("evidence", formatSize(u.Bytes)+most(u.Quota.Bytes, formatSize))
	w.Field("faces", faces+most(u.Quota.Faces, count))
	if u.Quota.ReservedPercent != nil {
		w.Fieldf("reserved", "%d %% of the workers", *u.Quota.ReservedPercent)
	}
	return w.String()
}

// tenantLifeCommands returns the commands that suspend and delete a tenant, and those that settle a request.
func tenantLifeCommands() []cli.Command {
	var o tenantLifeOptions
	return []cli.Command{{
		Name: "tenant suspend", Args: "TENANT", Online: true, Summary: "stop a tenant from taking new work",
		Manual: `
Refuses the tenant's new verifications, uploads, capture links, reviews and changes of
its configuration. Running verifications finish. Its staff can still sign in, read
records, erase people, manage holds and retention, and export the audit log. The tenant
of the platform administrators cannot be suspended.

Example:
  gatehouse tenant suspend ten_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).SuspendTenant, describeTenant),
	}, {
		Name: "tenant resume", Args: "TENANT", Online: true, Summary: "end a tenant's suspension",
		Manual: `
Lets a suspended tenant work again. A request to delete it is dropped.

Example:
  gatehouse tenant resume ten_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).ResumeTenant, describeTenant),
	}, {
		Name: "tenant delete", Args: "TENANT", Online: true, Summary: "request the deletion of a suspended tenant",
		Manual: `
Requests that the tenant's data and keys be destroyed. Nothing is deleted until another
platform administrator runs 'tenant approve', within ` + state.ProposedTenantDeletion.Deadline() + `. The tenant must be
suspended, and have no legal hold and no export that awaits approval or download. If it
has retention periods, even proposed ones, nobody may be left under them. Only its audit
log stays.

Example:
  gatehouse tenant delete ten_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.Online(runTenantDelete, describeTenant),
	}, {
		Name: "tenant approve", Args: "TENANT REQUEST", Online: true, Summary: "approve another person's request to delete or export a tenant",
		Manual: `
Approves a request that 'tenant list' shows. You must be a platform administrator other
than the requester, with a credential that is older than the request. Neither of you may
have created or reset the other's credential within the cooling-off period.

A deletion takes effect at once and cannot be undone, so it requires --yes. Before you
approve an export, confirm its recipients with their owners.

Example:
  gatehouse tenant approve ten_06c2t0e6o1qk5f3b2a1s9d8f7g req_06c2t0e6o1qk5f3b2a1s9d8f7h --yes`,
		Flags: func(fs *flag.FlagSet) { fs.BoolVar(&o.yes, "yes", false, "confirm the permanent deletion") },
		Run:   cli.Online(o.runApprove, describeTenant),
	}, {
		Name: "tenant withdraw", Args: "TENANT REQUEST", Online: true, Summary: "drop a request to delete or export a tenant",
		Manual: `
Drops a request, your own or another person's. An approved export can be withdrawn too.

Example:
  gatehouse tenant withdraw ten_06c2t0e6o1qk5f3b2a1s9d8f7g req_06c2t0e6o1qk5f3b2a1s9d8f7h`,
		Run: cli.Online(runTenantWithdraw, describeTenant),
	}}
}

type tenantLifeOptions struct{ yes bool }

func runTenantDelete(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.Tenant, error) {
	return n.RequestTenantAction(ctx, "", args[0], api.TenantActionRequest{Action: api.TenantActionDelete})
}

func (o *tenantLifeOptions) runApprove(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.Tenant, error) {
	if !o.yes {
		if err := checkNoDeletion(ctx, n, args[1]); err != nil {
			return nil, err
		}
	}
	return n.ApproveTenantAction(ctx, "", args[0], api.TenantActionApproval{Request: args[1], Approve: true})
}

func runTenantWithdraw(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.Tenant, error) {
	return n.ApproveTenantAction(ctx, "", args[0], api.TenantActionApproval{Request: args[1]})
}

// checkNoDeletion returns a usage error if approving the request would delete a tenant.
func checkNoDeletion(ctx context.Context, n *client.Client, request string) error {
	all, err := n.Tenants(ctx)
	if err != nil {
		return err
	}
	isIt := func(r api.TenantActionStatus) bool { return r.Id == request && r.Action == api.TenantActionDelete }
	for _, t := range all.Tenants {
		if slices.ContainsFunc(cli.ValueOr(t.Requests, nil), isIt) {
			return cli.Usagef("this deletes %q with all its data, and requires --yes, because it cannot be undone", t.Organisation)
		}
	}
	return nil
}

// describeTenant returns a tenant's line, and below it its open requests with the next step.
func describeTenant(t *api.Tenant) string {
	var w cli.Text
	w.Printf("%s  %s  %s%s", t.Id, cli.FormatTime(t.CreatedAt), cli.OneLine(t.Organisation),
		map[api.TenantTest]string{api.TenantTestSpecimens: " (test)", api.TenantTestLoad: " (load test)"}[cli.ValueOr(t.Test, "")])
	switch {
	case t.DeletedAt != nil:
		w.Printf(" (deleted %s; see 'gatehouse tenant certificate')", cli.FormatTime(*t.DeletedAt))
	case t.SuspendedAt != nil:
		w.Printf(" (suspended since %s)", cli.FormatTime(*t.SuspendedAt))
	}
	w.WriteString("\n")
	for _, r := range cli.ValueOr(t.Requests, nil) {
		w.Printf("  %s requested by %s, expires %s\n", cli.OneLine(string(r.Action)), cli.OneLine(r.RequestedBy), cli.FormatTime(r.ExpiresAt))
		for _, to := range cli.ValueOr(r.Recipients, nil) {
			w.Printf("    to %s\n", cli.OneLine(to))
		}
		switch {
		case r.ApprovedBy == nil:
			w.Printf("    a second person approves it with: gatehouse tenant approve %s %s\n", t.Id, cli.OneLine(r.Id))
		case r.Action == api.TenantActionDelete:
			w.Printf("    %s approved by %s; the cluster is checking that nobody is under retention\n", cli.OneLine(r.Id), cli.OneLine(*r.ApprovedBy))
		default:
			w.Printf("    %s approved by %s\n", cli.OneLine(r.Id), cli.OneLine(*r.ApprovedBy))
		}
	}
	return w.String()
}
