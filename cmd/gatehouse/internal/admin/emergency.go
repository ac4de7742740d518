package admin

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/keys"
)

// EmergencyCommand returns the command that replaces a lost administrator.
func EmergencyCommand() cli.Command {
	var o emergencyOptions
	return cli.Command{
		Name: "emergency-access", Args: "--out FILE [--share-file FILE… | --secret-file FILE]", Plain: true,
		Summary: "issue an administrator's credential without one",
		Manual: `
Run it as root on a server of the cluster, while its node runs. It asks for the shares, one
after another, and also unseals the node with them. Instead, --secret-file takes the
backup's recovery secret, if that is older than the cooling-off period of a day.

It writes a profile with the roles platform_admin and tenant_admin, or with tenant_admin
for another --tenant. The tenant's audit log records that, and every node raises the alarm
emergency_access for a week. All emergency credentials count as one person for four eyes.
Use the profile to create personal credentials and to revoke the lost ones, then revoke it.

Exit codes: 0 issued; 3 the secret or the request is refused; 4 not root; 5 the node is not
running, or has no majority.

Example:
  gatehouse emergency-access --out emergency.json`,
		Flags: func(fs *flag.FlagSet) {
			defineData(fs, &o.data)
			fs.StringVar(&o.out, "out", "", "write the new key to this profile `FILE`")
			cli.ListVar(fs, &o.shareFiles, "share-file", "read a share from this `FILE`; repeat for each")
			fs.StringVar(&o.secretFile, "secret-file", "", "read the recovery secret from this `FILE` (- is stdin)")
			fs.StringVar(&o.request.Tenant, "tenant", "", "`ID` of the tenant (default: the one that runs the cluster)")
			fs.StringVar(&o.request.Name, "name", "emergency access", "`NAME` of the credential")
			fs.BoolVar(&o.request.Finalise, "finalise", false, "finalise the upgrade, if that was not done before the credential was lost")
		},
		Requires: "--out FILE", Run: o.run,
	}
}

type emergencyOptions struct {
	data, out, secretFile string
	shareFiles            []string
	request               admin.Emergency
}

func (o *emergencyOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if o.secretFile != "" && len(o.shareFiles) > 0 {
		return cli.Usagef("takes --share-file or --secret-file, not both")
	}
	node, err := offline.FindEmergencyNode(o.data)
	if errors.Is(err, os.ErrPermission) {
		return c.FailWithCode(err, cli.ExitDenied)
	} else if err != nil {
		return err
	}
	ca, err := cli.ReadSmall(membership.APIFiles{Data: o.data}.Own(), cli.MaxProfile)
	if err != nil {
		return err
	}
	if err := cli.CheckNotExist(o.out); err != nil {
		return err
	}
	file, err := cli.NewPrivateFile(o.out, false)
	if err != nil {
		return err
	}
	defer file.Discard()
	if err := o.readSecrets(ctx, c); err != nil {
		return err
	}
	made, err := node.Issue(ctx, o.request)
	if refusal := (*offline.EmergencyRefusal)(nil); errors.As(err, &refusal) {
		return c.FailWithCode(err, cli.ExitCodeForStatus(refusal.Status))
	} else if err != nil {
		return c.FailWithCode(err, cli.ExitUnavailable)
	}
	if err := file.CommitProfile(cli.Profile{Server: made.Server, CA: string(ca), Key: cli.ValueOr(made.Key, ""), Nodes: made.Nodes}); err != nil {
		return fmt.Errorf("client %s was issued, but %w; repeat the command, and revoke that client", made.Client.Id, err)
	}
	cli.Show(c, &enrolResult{Tenant: made.Tenant, Client: made.Client, Profile: o.out}, func(e *enrolResult) string {
		return e.describe() + "\nWith --profile " + o.out + ", create personal credentials and revoke the lost ones. Then revoke this one.\n"
	})
	return nil
}

// readSecrets reads the recovery secret, or as many shares as the first one asks for.
func (o *emergencyOptions) readSecrets(ctx context.Context, c *cli.Call) (err error) {
	if o.secretFile != "" {
		o.request.Secret, err = cli.ReadSecret(ctx, c, o.secretFile, "recovery secret", false)
		return err
	}
	for i, needed := 0, 1; i < needed; i++ {
		name := "-"
		if i < len(o.shareFiles) {
			name = o.shareFiles[i]
		} else if i > 0 && len(o.shareFiles) > 0 {
			return cli.Usagef("%d shares are needed: give --share-file for each", needed)
		}
		share, err := cli.ReadSecret(ctx, c, name, fmt.Sprintf("share %d", i+1), false)
		if err != nil {
			return err
		}
		if needed, err = keys.SharesNeeded(share); err != nil {
			return &cli.InputError{File: name, Err: err}
		}
		o.request.Shares = append(o.request.Shares, share)
	}
	return nil
}
