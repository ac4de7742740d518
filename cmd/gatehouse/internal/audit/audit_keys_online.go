package audit

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit"
)

// auditKeyCommands returns the commands that manage the log's signing keys and witness signatures.
func auditKeyCommands() []cli.Command {
	var o auditKeyOptions
	return []cli.Command{{
		Name: "audit trust", Online: true, Summary: "print the policy with the keys that sign the logs",
		Manual: `
Prints the public keys of the tenant's log and the system log as a trust policy. The
auditor passes the policy to 'audit verify' with --trust. It contains the current keys
(two for each log during a key rotation). It also contains the retired keys, each with
the log size at which it was retired.

Send the policy over a different channel than the bundles, or have the auditor confirm
it over one. Otherwise an attacker who can forge a bundle could also forge the policy.

Example:
  gatehouse audit trust > bank.policy`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.tenant, "tenant", "", "print the policy for the log of the deleted tenant with this `ID`")
		},
		Run: cli.Online(o.runTrust, describePolicy),
	}, {
		Name: "audit cosign", Args: "CHECKPOINT --witness FILE", Online: true, Summary: "store a witness's signature on a checkpoint",
		Manual: `
CHECKPOINT is a file written by the auditor's 'audit witness', and --witness names the
FILE with the auditor's public key. The node verifies both and stores the signature in
the log. From then on, bundles that begin or end at that checkpoint include the
signature. To get such a bundle, export the same range again, with --to.

The witness also signs the system log's checkpoint (CHECKPOINT.system). Storing that
signature requires the role platform_admin. Anyone who has a cosigned checkpoint can
detect if the log is later truncated or rewritten.

Example:
  gatehouse audit cosign from-the-auditor.checkpoint --witness auditor.pub`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.witness, "witness", "", "`FILE` with the witness's public key")
		},
		Run: o.runCosign,
	}, {
		Name: "audit rotate-key", Online: true, Summary: "add a new signing key for the audit logs",
		Manual: `
Creates a new signing key. Until you run 'audit retire-key', checkpoints and bundles are
signed with both the old and the new key, so that auditors who trust either key can
verify them. Send auditors the new output of 'audit trust' during that time. Requires
the role platform_admin.

Example:
  gatehouse audit rotate-key && gatehouse audit trust > bank.policy`,
		Run: cli.Method((*client.Client).RotateAuditKey, describeKeys),
	}, {
		Name: "audit retire-key", Online: true, Summary: "destroy the older of the audit logs' two signing keys",
		Manual: `
Completes the rotation that 'audit rotate-key' started, and destroys the old key.
Signatures made with the old key remain valid: 'audit trust' still prints the key, with
the log size at which it was retired. Send auditors the new policy.

The command fails until both keys have been in use for 30 days. If the old key may have
been compromised, use --early to retire it sooner.

Example:
  gatehouse audit retire-key`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.early, "early", false, "retire the key before auditors have had 30 days to switch to the new one")
		},
		Run: cli.Online(o.runRetireKey, describeKeys),
	}}
}

type auditKeyOptions struct {
	tenant, witness string
	early           bool
}

func (o *auditKeyOptions) runTrust(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*policyOutput, error) {
	if o.tenant != "" {
		b, err := n.DeletedTenantTrust(ctx, o.tenant)
		return &policyOutput{string(b)}, err
	}
	b, err := n.AuditTrust(ctx)
	return &policyOutput{string(b)}, err
}

func describePolicy(t *policyOutput) string { return t.Policy }

func (o *auditKeyOptions) runCosign(ctx context.Context, c *cli.Call, args []string) error {
	if o.witness == "" {
		return cli.Usagef("requires --witness FILE")
	}
	checkpoint, err := readText(args[0], audit.MaxCheckpoint)
	if err != nil {
		return err
	}
	key, err := readText(o.witness, maxKeyFileSize)
	if err != nil {
		return err
	}
	if strings.Contains(string(key), "PRIVATE+KEY+") {
		return cli.Refusef(o.witness, "the file contains the secret key, which is never sent; use the public key in FILE.pub")
	}
	q := api.CosignRequest{Witness: strings.TrimSpace(string(key)), Checkpoint: string(checkpoint)}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Cosigned, error) { return n.CosignAudit(ctx, q) }, func(k *api.Cosigned) string {
		return fmt.Sprintf("Stored: %s cosigned %s at %s\n", cli.OneLine(k.Witness),
			formatHead(k.Origin, k.Size), cli.FormatTime(k.SignedAt))
	})
}

func (o *auditKeyOptions) runRetireKey(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.AuditKeys, error) {
	return n.RetireAuditKey(ctx, o.early)
}

// policyOutput is the trust policy as returned by the node.
type policyOutput struct {
	Policy string `json:"policy"`
}

func describeKeys(k *api.AuditKeys) string {
	var w cli.Text
	for _, one := range k.Keys {
		w.Printf("%-8s  since %s  %s\n", one.State, cli.FormatTime(one.CreatedAt), cli.OneLine(one.Key))
	}
	return w.String()
}
