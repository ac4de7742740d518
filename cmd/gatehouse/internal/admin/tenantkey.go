package admin

import (
	"context"
	"flag"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// TenantKeyCommands returns the commands that manage the tenants' own keys in the HSM.
func TenantKeyCommands() []cli.Command {
	var o tenantKeyOptions
	return []cli.Command{{
		Name: "tenant protect", Args: "TENANT --hsm-key LABEL", Online: true, Summary: "protect a tenant with a key of its own in the HSM",
		Manual: `
Makes the tenant's data depend on an AES key in the HSM. Withdrawing that key locks
this tenant only, and losing it loses the tenant's data, also in every backup. Every
node must be up and able to use the key. For a tenant that is protected already, it
moves the protection to this key, which needs the current one too, and an approval as for
'tenant unprotect'. The tenant is served throughout; 'gatehouse tenant keys' shows when
its stored data is protected.

Example:
  gatehouse tenant protect ten_06c2t0e6o1qk5f3b2a1s9d8f7g --hsm-key second-bank --create`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.hsmKey, "hsm-key", "", "use the key with this `LABEL`")
			fs.BoolVar(&o.create, "create", false, "let the HSM generate the key, unless it has it")
		},
		Run: o.runProtect,
	}, {
		Name: "tenant unprotect", Args: "TENANT", Online: true, Summary: "stop using a tenant's key in the HSM",
		Manual: `
Makes the cluster's own keys sufficient for the tenant's data again. It needs the
tenant's key in the HSM, so it cannot unlock a tenant whose key was withdrawn. The key
stays in the HSM. The first run only proposes this: repeat it after another
platform administrator's approval.

Example:
  gatehouse tenant unprotect ten_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: runTenantUnprotect,
	}, {
		Name: "tenant keys", Online: true, Summary: "show which tenants have a key in the HSM, and where they are locked",
		Manual: `
Lists each protected tenant with its key, how much of its stored data needs that key,
and its state on each node: unlocked, unchecked (served, but the HSM does not answer),
locked, or unknown (the node is down or sealed).

Example:
  gatehouse tenant keys`,
		Run: cli.Method((*client.Client).TenantKeys, describeTenantKeys),
	}}
}

type tenantKeyOptions struct {
	hsmKey string
	create bool
}

func (o *tenantKeyOptions) runProtect(ctx context.Context, c *cli.Call, args []string) error {
	if o.hsmKey == "" {
		return cli.Usagef("--hsm-key is required")
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.TenantKeys, error) {
		return n.SetTenantKey(ctx, args[0], api.TenantKeyRequest{HsmKey: o.hsmKey, Create: &o.create})
	}, func(k *api.TenantKeys) string {
		return describeTenantKeys(k) + "Back up the key in the HSM now. Without it, no backup restores this tenant's data.\n"
	})
}

func runTenantUnprotect(ctx context.Context, c *cli.Call, args []string) error {
	return cli.CallAndPrint(c, func(n *client.Client) (*api.TenantKeys, error) { return n.RemoveTenantKey(ctx, args[0]) },
		func(*api.TenantKeys) string { return "The tenant " + args[0] + " needs no key in the HSM.\n" })
}

func describeTenantKeys(k *api.TenantKeys) string {
	if len(k.Tenants) == 0 {
		return "No tenant has a key in the HSM. See 'gatehouse tenant protect --help'.\n"
	}
	var w cli.Text
	for _, t := range k.Tenants {
		w.Printf("Tenant %s: %s\n", t.Tenant, t.Organisation)
		w.Field("HSM key", t.HsmKey)
		w.Field("enabled", cli.FormatTime(t.EnabledAt)) // a change of the key keeps this time
		locked := slices.ContainsFunc(t.Nodes, func(n api.TenantKeyNode) bool { return n.State == "locked" })
		switch {
		case t.Complete:
			w.Field("protection", "complete")
		case t.SubjectsProtectedAt != nil && locked:
			w.Field("protection", "all customers' data; users, settings and secrets wait while the tenant is locked on the leader")
		case locked:
			w.Field("protection", "new data; the stored data waits while the tenant is locked on the leader")
		case t.SubjectsProtectedAt != nil:
			w.Field("protection", "all customers' data; users, settings and secrets follow within about a day")
		default:
			w.Field("protection", "new data; the keys of the stored data are being replaced")
		}
		for _, n := range t.Nodes {
			text := n.Name + ": " + n.State
			if n.Problem != nil {
				text += " (" + *n.Problem + ")"
			}
			w.Field("node", text)
		}
	}
	return w.String()
}
