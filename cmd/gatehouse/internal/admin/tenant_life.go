package admin

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// tenantLifeCommands returns the commands that suspend and delete a tenant, and those that settle a request.
func tenantLifeCommands() []cli.Command {
	return []cli.Command{
		{
			Name: "tenant suspend", Args: "TENANT", Online: true, Summary: "stop a tenant from taking new work",
			Manual: `
Refuses the tenant's new verifications, uploads, capture links, reviews and changes of
its configuration. Running verifications finish. Its staff can still sign in, read
records, erase people, manage holds and retention, and export the audit log. The tenant
of the platform administrators cannot be suspended.

Example:
  gatehouse tenant suspend ten_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: changeTenant((*client.Client).SuspendTenant),
		},
		{
			Name: "tenant resume", Args: "TENANT", Online: true, Summary: "end a tenant's suspension",
			Manual: `
Lets a suspended tenant work again. A request to delete it is dropped.

Example:
  gatehouse tenant resume ten_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: changeTenant((*client.Client).ResumeTenant),
		},
		{
			Name: "tenant delete", Args: "TENANT", Online: true, Summary: "request the deletion of a suspended tenant",
			Manual: `
Requests that the tenant's data and keys be destroyed. Nothing is deleted until another
platform administrator runs 'tenant approve', within 72 hours. The tenant must be
suspended, and have no legal hold and no export that awaits approval or download. If it
has retention periods, even proposed ones, nobody may be left under them. Only its audit
log stays.

Example:
  gatehouse tenant delete ten_06c2t0e6o1qk5f3b2a1s9d8f7g`,
			Flags: changeTenant(func(n *client.Client, ctx context.Context, tenant string) (*api.Tenant, error) {
				return n.RequestTenantAction(ctx, "", tenant, api.TenantActionRequest{Action: api.TenantActionDelete})
			}),
		},
		{
			Name: "tenant approve", Args: "TENANT REQUEST", Online: true, Summary: "approve another person's request to delete or export a tenant",
			Manual: `
Approves a request that 'tenant list' shows. You must be a platform administrator other
than the requester, with a credential that is older than the request. Neither of you may
have created or reset the other's credential within the cooling-off period.

A deletion takes effect at once and cannot be undone, so it requires --yes. Before you
approve an export, confirm its recipients with their owners.

Example:
  gatehouse tenant approve ten_06c2t0e6o1qk5f3b2a1s9d8f7g req_06c2t0e6o1qk5f3b2a1s9d8f7h --yes`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				yes := fs.Bool("yes", false, "confirm the permanent deletion")
				return func(ctx context.Context, c *cli.Call, args []string) error {
					return settleTenantRequest(ctx, c, args, true, !*yes)
				}
			},
		},
		{
			Name: "tenant withdraw", Args: "TENANT REQUEST", Online: true, Summary: "drop a request to delete or export a tenant",
			Manual: `
Drops a request, your own or another person's. An approved export can be withdrawn too.

Example:
  gatehouse tenant withdraw ten_06c2t0e6o1qk5f3b2a1s9d8f7g req_06c2t0e6o1qk5f3b2a1s9d8f7h`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				return func(ctx context.Context, c *cli.Call, args []string) error {
					return settleTenantRequest(ctx, c, args, false, false)
				}
			},
		},
	}
}

// changeTenant returns the body of a command that has no flags, changes one tenant and prints it.
func changeTenant(change func(*client.Client, context.Context, string) (*api.Tenant, error)) func(*flag.FlagSet) func(context.Context, *cli.Call,
	[]string) error {
	return func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
		return func(ctx context.Context, c *cli.Call, args []string) error {
			if err := cli.CheckArgs(args, "TENANT"); err != nil {
				return err
			}
			return cli.CallAndPrint(c, func(n *client.Client) (*api.Tenant, error) { return change(n, ctx, args[0]) }, describeTenant)
		}
	}
}

func settleTenantRequest(ctx context.Context, c *cli.Call, args []string, approve, refuseDeletion bool) error {
	if err := cli.CheckArgs(args, "TENANT", "REQUEST"); err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Tenant, error) {
		if refuseDeletion {
			if err := checkNoDeletion(ctx, n, args[1]); err != nil {
				return nil, err
			}
		}
		return n.ApproveTenantAction(ctx, "", args[0], api.TenantActionApproval{Request: args[1], Approve: approve})
	}, describeTenant)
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
			return fmt.Errorf("%w: this deletes %q with all its data, and requires --yes, because it cannot be undone", cli.ErrUsage, t.Organisation)
		}
	}
	return nil
}

// describeTenant returns a tenant's line, and below it its open requests with the next step.
func describeTenant(t *api.Tenant) string {
	var w strings.Builder
	fmt.Fprintf(&w, "%s  %s  %s%s", t.Id, cli.FormatTime(t.CreatedAt), cli.OneLine(t.Organisation),
		map[api.TenantTest]string{api.TenantTestSpecimens: " (test)", api.TenantTestLoad: " (load test)"}[cli.ValueOr(t.Test, "")])
	switch {
	case t.DeletedAt != nil:
		fmt.Fprintf(&w, " (deleted %s; see 'gatehouse tenant certificate')", cli.FormatTime(*t.DeletedAt))
	case t.SuspendedAt != nil:
		fmt.Fprintf(&w, " (suspended since %s)", cli.FormatTime(*t.SuspendedAt))
	}
	w.WriteString("\n")
	for _, r := range cli.ValueOr(t.Requests, nil) {
		fmt.Fprintf(&w, "  %s requested by %s, expires %s\n", cli.OneLine(string(r.Action)), cli.OneLine(r.RequestedBy), cli.FormatTime(r.ExpiresAt))
		for _, to := range cli.ValueOr(r.Recipients, nil) {
			fmt.Fprintf(&w, "    to %s\n", cli.OneLine(to))
		}
		switch {
		case r.ApprovedBy == nil:
			fmt.Fprintf(&w, "    a second person approves it with: gatehouse tenant approve %s %s\n", t.Id, cli.OneLine(r.Id))
		case r.Action == api.TenantActionDelete:
			fmt.Fprintf(&w, "    %s approved by %s; the cluster is checking that nobody is under retention\n", cli.OneLine(r.Id), cli.OneLine(*r.ApprovedBy))
		default:
			fmt.Fprintf(&w, "    %s approved by %s\n", cli.OneLine(r.Id), cli.OneLine(*r.ApprovedBy))
		}
	}
	return w.String()
}
