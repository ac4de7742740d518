package backup

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/manual"
	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/backup"
)

func BackupCommands() []cli.Command {
	var o backupOptions
	return append([]cli.Command{{
		Name: "backup secret", Plain: true, Summary: "generate a recovery secret for a backup",
		Manual: `
Prints a new recovery secret: one line of text that decrypts a backup and the keys in
it. No server stores the secret. Print it or write it down, and keep it away from the
servers and the backup, for example in two safes. Type it in from that copy when you run
'gatehouse backup enable' or 'gatehouse backup change-secret'.

Without the secret nobody can restore the backup. Anyone with the secret and both of the
backup's folders can read everything.

Example:
  gatehouse backup secret`,
		Run: runBackupSecret,
	}, {
		Name: "backup enable", Online: true, Args: "--to DIR --keys-to DIR [--second] [--new-secret] [--secret-file FILE]",
		Summary: "enable continuous backup of the cluster",
		Manual: `
Starts a continuous backup into two folders. The cluster writes its log every ten
seconds, a copy of its state every six hours, and pictures as they arrive. If all
servers are lost, 'gatehouse restore' recovers everything except, at most, the last
minute.

  --to       the data, encrypted
  --keys-to  the keys, encrypted. Put them on another server than the data. Key copies are
             deleted after 30 days, so that erased people cannot be restored

Both folders must exist on every node at the same path, for example as NFS mounts from
another building. The command checks that every node can write to the folders, and lists
the nodes that it could not check because they are down. 'gatehouse install
--backup-folder' gives a server's service access to a folder.

Either folder can also be in an S3-compatible store inside the bank, with an address
like https://s3.bank.example:9000/BUCKET/FOLDER (add ?region=REGION if the store has a
region). The credentials in --store-credentials must allow reading, writing and listing.
If they do not allow deleting, an intruder in the cluster cannot destroy the backup. In
that case, 'gatehouse backup prune' deletes the old key copies, using separate
credentials. A bucket for the keys is refused if its versioning or object lock would
keep key copies for more than 30 days.

To move the backup, run the command again with new folders. The new backup receives all
data and pictures. The old backup stays unchanged until you delete it. With --second,
the cluster keeps writing the first backup and also writes a second backup to these
folders.

The recovery secret ('gatehouse backup secret') is read from --secret-file, or from
stdin; on a terminal the input is hidden. Type it in from your stored copy, to confirm
that the copy is correct. The node checks that the secret decrypts what it has written,
and then discards the secret. --new-secret first generates one, and prints it or writes
it to --secret-file.

After an upgrade, run 'gatehouse cluster finalise' first.

Example:
  gatehouse backup enable --to /mnt/backup --keys-to /mnt/keys --new-secret`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.source.Target, "to", "", "`DIR` or object store for the data; must be the same on every node")
			fs.StringVar(&o.source.Keys, "keys-to", "", "`DIR` or object store for the keys; must be the same on every node")
			fs.BoolVar(&o.second, "second", false, "write this backup in addition to the first")
			fs.BoolVar(&o.newSecret, "new-secret", false, "generate the recovery secret, and print it or write it to --secret-file")
			o.access.define(fs)
		},
		Requires: "--to DIR and --keys-to DIR", Run: o.runEnable,
	}, {
		Name: "backup status", Online: true, Summary: "show how up to date the backup is",
		Manual: `
For each backup, shows its location, the last log entry that it contains, how far it
lags behind the cluster, and how many pictures are missing. It also shows the time of
the last successful drill (test restore).

Exit codes: 0 every backup is complete and up to date; 1 there is no backup, or a backup
has a problem. A problem is an error, a warning, missing pictures, a lag of more than a
minute, or eight days without a successful drill.

Example:
  gatehouse backup status --json`,
		Run: cli.Online(runBackupStatus, describeBackup),
	}, backupInfoCommand(), {
		Name: "backup now", Online: true, Summary: "update the backup now, with a new state snapshot",
		Manual: `
Writes the newest log entries, every missing picture and a new copy of the state to each
backup, and waits until that is done. Use it before maintenance, or after 'gatehouse backup
verify' has found a piece missing. If you interrupt the command, the node continues.

Exit codes: 0 everything up to now is in the backup; 1 the backup is incomplete.

Example:
  gatehouse backup now`,
		Run: cli.Online(runBackupNow, describeBackup),
	}, {
		Name: "backup continue", Online: true, Args: "[--accept-loss]", Summary: "serve again after a rollback, without a restore",
		Manual: `
A cluster stops serving if its backup proves that it was rolled back, as to a VM snapshot.
'gatehouse restore' brings the lost changes back. This command gives them up, and keeps
what the cluster has accepted since. To keep the lost records readable, make a copy with
'gatehouse restore --copy' first.

It repeats the backup's erasures, revocations and legal holds, revokes the credentials that
were created since the rollback, and starts a new epoch of the audit logs. Your credential
must also be valid in the backup. If the command is interrupted, repeat it.

Example:
  gatehouse backup continue`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.acceptLoss, "accept-loss", false, "skip what cannot be read of the backup; needs a new emergency credential")
		},
		Run: cli.Online(o.runContinue, describeContinued),
	}, {
		Name: "backup change-secret", Online: true, Args: "[--secret-file FILE]", Summary: "change the recovery secret of the backups",
		Manual: `
Gives each enabled backup a new recovery secret ('gatehouse backup secret'), without
rewriting the backup's data. Use it if the old secret is lost, or somebody who knew it
has left. The old secret is not needed. The new secret can restore to the same points in
time. A disabled backup keeps the secret that it had.

The key copies that were encrypted with the old secret are deleted. After that, the old
secret can neither restore the backup nor read personal data in it. If the cluster has
no permission to delete files, these copies expire within 30 days, and 'gatehouse
backup status' shows a warning until then.

The old secret can still decrypt the data folder's outer layer, which holds ids and
audit events. If both the old secret and the folders have leaked, changing the secret is
not enough. Enable the backup with new folders and run 'gatehouse keys rotate' instead.

Example:
  gatehouse backup change-secret`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.secretFile, "secret-file", "-", "read the new recovery secret from this `FILE` (- is stdin)")
		},
		Run: o.runChangeSecret,
	}, {
		Name: "backup approve", Online: true, Args: "PROPOSAL", Summary: "approve a new backup target or recovery secret",
		Manual: `
A backup and its secret open the data of all tenants. So 'backup enable' and
'backup change-secret' first only propose a change. 'gatehouse backup status' shows it.
After your approval, the proposer repeats the command.

Example:
  gatehouse backup approve req_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).ApproveBackupChange, describeBackup),
	}, {
		Name: "backup reject", Online: true, Args: "PROPOSAL", Summary: "drop a proposed backup target or recovery secret",
		Manual: `
Any platform_admin can drop the proposal, until its change is made.

Example:
  gatehouse backup reject req_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Run: cli.MethodOnArg((*client.Client).RejectBackupChange, describeBackup),
	}, {
		Name: "backup disable", Online: true, Args: "[--second]", Summary: "stop writing the backup",
		Manual: `
Stops writing both backups, or with --second only the second one. The existing backup is
kept and can still be restored. To resume it, run 'gatehouse backup enable' with the
same folders.

A disabled backup keeps its encryption keys indefinitely, so it can still restore data that
you erase later. Delete its folders when you no longer need it.

Example:
  gatehouse backup disable --second`,
		Flags: func(fs *flag.FlagSet) { fs.BoolVar(&o.second, "second", false, "disable only the second backup") },
		Run:   cli.Online(o.runDisable, describeDisabledBackup),
	}}, offlineCommands()...)
}

type backupOptions struct {
	source     offline.Source
	second     bool
	newSecret  bool
	acceptLoss bool
	access     backupAccessFlags
	secretFile string
}

func runBackupSecret(_ context.Context, c *cli.Call, _ []string) error {
	s, err := backup.NewSecret(rand.Reader)
	if err != nil {
		return err
	}
	c.Showf(map[string]string{"secret": s.Text()}, "%s\n", s.Text())
	return nil
}

func (o *backupOptions) runEnable(ctx context.Context, c *cli.Call, _ []string) error {
	load := o.access.load
	if o.newSecret {
		load = o.access.loadWithNewSecret
	}
	if err := load(ctx, c, &o.source); err != nil {
		return err
	}
	b := api.BackupRequest{Target: o.source.Target, KeysTarget: o.source.Keys, Secret: o.source.Secret, Access: storeAccess(o.source.Access),
		KeysAccess: storeAccess(o.source.KeysAccess), StoreAuthority: cli.NonZero(o.source.Authority), Second: cli.NonZero(o.second),
		StoreTls12: cli.NonZero(o.source.AllowTLS12)}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Backup, error) { return n.EnableBackup(ctx, b) }, describeBackup)
}

func runBackupStatus(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Backup, error) {
	b, err := n.Backup(ctx)
	if err == nil && anyBackup(b, func(one *api.Backup) bool { return backupAdvice(one) != "" }) {
		c.Exit = cli.ExitFailure
	}
	return b, err
}

func runBackupNow(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.Backup, error) {
	b, err := cli.Wait(ctx, n.RunBackup, n.Backup, func(b *api.Backup) (time.Duration, bool) {
		running := anyBackup(b, func(one *api.Backup) bool { return cli.ValueOr(one.Running, false) })
		if running && !c.JSON {
			fmt.Fprintf(c.Err, "still writing; %s missing\n",
				cli.Plural(cli.ValueOr(b.PicturesMissing, 0)+cli.ValueOr(cli.ValueOr(b.Second, api.Backup{}).PicturesMissing, 0), "picture"))
		}
		return 5 * time.Second, running
	})
	if err == nil && anyBackup(b, func(one *api.Backup) bool { return one.Error != nil || cli.ValueOr(one.PicturesMissing, 1) > 0 }) {
		c.Exit = cli.ExitFailure
	}
	return b, err
}

func (o *backupOptions) runContinue(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.Backup, error) {
	return n.ContinueAfterRollback(ctx, o.acceptLoss)
}

func (o *backupOptions) runChangeSecret(ctx context.Context, c *cli.Call, _ []string) error {
	secret, err := ReadRecoverySecret(ctx, c, o.secretFile)
	if err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Backup, error) { return n.ChangeBackupSecret(ctx, secret) },
		func(b *api.Backup) string { return "The recovery secret was changed.\n" + describeBackup(b) })
}

func (o *backupOptions) runDisable(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.Backup, error) {
	return n.DisableBackup(ctx, o.second)
}

func describeDisabledBackup(b *api.Backup) string {
	return "Disabled. Delete its folders when you no longer need them: their key copies do not expire.\n" + describeBackup(b)
}

// listBackups returns the enabled backups, or the disabled first one if there are none.
func listBackups(b *api.Backup) []*api.Backup {
	switch {
	case b.Second == nil:
		return []*api.Backup{b}
	case !b.Enabled:
		return []*api.Backup{b.Second}
	}
	return []*api.Backup{b, b.Second}
}

func anyBackup(b *api.Backup, match func(*api.Backup) bool) bool {
	return slices.ContainsFunc(listBackups(b), match)
}

// backupAdvice returns what to do about one backup, or "" if it is healthy.
func backupAdvice(b *api.Backup) string {
	overdue := func(t *time.Time) bool { return t == nil || time.Since(*t) > archiver.MaxDrillAge }
	switch {
	case cli.ValueOr(b.RolledBack, false):
		return manual.Cite("The cluster has stopped serving. Choose between 'gatehouse restore' and 'gatehouse backup continue'",
			"docs/operations/restore.md#after-a-rollback")
	case !b.Enabled && cli.ValueOr(b.Copy, false):
		return "It has no backup."
	case !b.Enabled:
		return "There is no backup: run 'gatehouse backup enable'."
	case b.Index == nil: // the caller is not in the operator tenant
	case b.Error != nil:
		return manual.Cite("The backup does not work. It continues by itself once the cause of the error is gone", "docs/operations/backup.md#when-it-stops")
	case cli.ValueOr(b.LagSeconds, 0) > 60:
		return "The backup is late: check that the folders are mounted, writable and not full."
	case cli.ValueOr(b.PicturesLagSeconds, 0) > archiver.MaxPictureLag.Seconds():
		return "The backup's pictures are late. If their number does not fall, see whether 'gatehouse cluster status' shows missing pictures."
	case b.StateCopiedAt == nil, cli.ValueOr(b.PicturesMissing, 0) > 0, b.PicturesMissing == nil && b.EnabledAt != nil:
		return "The backup is not known to be complete yet. Keep any former backup until it is; 'gatehouse backup now' waits for that."
	case overdue(b.DrilledAt) && overdue(b.EnabledAt):
		return "No drill has succeeded in the last eight days. Run 'gatehouse backup drill' to see why."
	case b.Warning != nil:
		return "The backup works, but keeps key copies that should be gone: see the warning."
	}
	return ""
}

func describeBackup(b *api.Backup) string {
	if b.Enabled && b.Index == nil {
		return "There is a backup. Only the tenant that runs the cluster sees its state.\n"
	}
	var w cli.Text
	if cli.ValueOr(b.Copy, false) {
		w.WriteString("This cluster is a copy from a trial restore: it sends no webhooks and forwards no audit events.\n")
	}
	for _, one := range listBackups(b) {
		if one == b.Second {
			w.WriteString("Second backup:\n")
		} else if b.Second != nil {
			w.WriteString("First backup:\n")
		}
		if one.Enabled {
			describeOneBackup(&w, one)
		}
		if a := backupAdvice(one); a != "" {
			fmt.Fprintln(&w, a)
		}
	}
	describeStandbys(&w, b)
	describeProposal(&w, b.Proposal)
	if b.UncheckedNodes != nil {
		w.Printf("Not checked, because they are down, sealed or of an older release: %s. Run 'gatehouse backup status' at each of them later.\n",
			strings.Join(*b.UncheckedNodes, ", "))
	}
	return w.String()
}

func describeContinued(b *api.Backup) string {
	return describeBackup(b) + `The cluster serves again. Each repeated change is an audit event with the reason rolled_back.
 - If you used --accept-loss, repeat the erasures, revocations and holds that could not be read.
 - Repeat the lost changes to the blocklist, screening lists, rules and the backup's folders.
 - If it served between the rollback and the stop, review that time in the audit logs, and
   replace any shares that were made then ('gatehouse seal status').
` + manual.Cite("Tell the auditors", "docs/operations/restore.md#after-continuing") + "\n"
}

func describeOneBackup(w *cli.Text, b *api.Backup) {
	w.Field("data", cli.ValueOr(b.Target, "elsewhere"))
	w.Field("keys", cli.ValueOr(b.KeysTarget, "elsewhere"))
	w.Fieldf("log", "up to entry %d, %.0f s behind", cli.ValueOr(b.Index, 0), cli.ValueOr(b.LagSeconds, 0))
	pictures := fmt.Sprintf("%.0f s behind", cli.ValueOr(b.PicturesLagSeconds, 0))
	if b.PicturesMissing != nil {
		pictures += fmt.Sprintf(", %d missing", *b.PicturesMissing)
	} else if b.EnabledAt != nil {
		pictures = "not compared yet"
	}
	w.Field("pictures", pictures)
	w.OptionalTime("copied", b.StateCopiedAt)
	w.OptionalTime("drilled", b.DrilledAt)
	w.Optional("error", b.Error)
	w.Optional("warning", b.Warning)
}

func describeProposal(w io.Writer, p *api.BackupProposal) {
	if p == nil {
		return
	}
	next := "Another platform_admin must run 'gatehouse backup approve " + p.Id + "'"
	if p.ApprovedBy != nil {
		next = "Proposal " + p.Id + " is approved by " + *p.ApprovedBy + ". The proposer must repeat the command"
	}
	fmt.Fprintf(w, "%s has proposed %s.\n%s before %s.\n", p.ProposedBy, cli.OneLine(p.Text), next, cli.FormatTime(p.ExpiresAt))
}
