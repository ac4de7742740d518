package backup

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func backupInfoCommand() cli.Command {
	var o backupInfoOptions
	return cli.Command{
		Name: "backup info", Online: true, Args: "[--from DIR --keys-from DIR]", Summary: "show a backup's restore windows and size",
		Manual: `
Shows the time ranges within which a backup can be restored ('gatehouse restore
--until'), and how much space the backup uses. The result is based mostly on file names;
only a few files are read. Only 'gatehouse backup verify' proves that the backup can be
restored.

By default, the command asks the cluster about its enabled backups. With --from and
--keys-from, it reads that backup directly. It then needs the recovery secret, but no
node.

Example:
  gatehouse backup info
  gatehouse backup info --from /mnt/backup --keys-from /mnt/keys`,
		Flags: func(fs *flag.FlagSet) { o.access.defineSource(fs, &o.source) },
		Run:   o.run,
	}
}

type backupInfoOptions struct {
	source offline.Source
	access backupAccessFlags
}

func (o *backupInfoOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if o.source.Target == "" && o.source.Keys == "" {
		return cli.CallAndPrint(c, func(n *client.Client) (*api.BackupArchives, error) {
			all, err := n.BackupArchives(ctx)
			if err == nil && (len(all.Archives) == 0 ||
				slices.ContainsFunc(all.Archives, func(a api.BackupArchive) bool { return a.Error != nil })) {
				c.Exit = cli.ExitFailure
			}
			return all, err
		}, describeArchives)
	}
	if err := o.access.prepareSource(ctx, c, &o.source); err != nil {
		return err
	}
	all, err := offline.DescribeBackup(ctx, o.source, time.Now())
	return cli.Finish(c, all, c.FailWithNodeCode(err), describeArchives)
}

func describeArchives(all *api.BackupArchives) string {
	if len(all.Archives) == 0 {
		return "No backup is enabled. To look at a former one, give --from and --keys-from.\n"
	}
	var w cli.Text
	for i, a := range all.Archives {
		if i > 0 {
			w.WriteString("\n")
		}
		w.Field("data", a.Target)
		w.Field("keys", a.KeysTarget)
		if a.Error != nil {
			w.Field("error", *a.Error)
			continue
		}
		for _, window := range a.Windows {
			w.Fieldf("restore", "from %s to %s (epoch %d)", window.From.Format(time.RFC3339),
				window.Until.Format(time.RFC3339), window.Epoch)
		}
		w.FieldIf(len(a.Windows) == 0, "restore", "not possible yet")
		total := int64(0)
		for _, part := range []struct {
			name, unit string
			api.BackupUsage
		}{{"state", "file", a.StateCopies}, {"log", "file", a.LogParts}, {"audit", "segment", a.AuditSegments},
			{"pictures", "file", a.Pictures}, {"key-ring", "file", a.KeyCopies}} {
			w.Field(part.name, formatMegabytes(part.Bytes)+" in "+cli.Plural(part.Count, part.unit))
			total += part.Bytes
		}
		w.Field("total", formatMegabytes(total))
		w.OptionalTime("drilled", a.DrilledAt)
	}
	return w.String()
}

func formatMegabytes(n int64) string { return fmt.Sprintf("%.2f MB", float64(n)/1e6) }

// offlineCommands returns the commands that work on a backup without a node.
func offlineCommands() []cli.Command {
	var o offlineOptions
	return []cli.Command{{
		Name: "backup verify", Plain: true, Args: "--from DIR --keys-from DIR [--scratch DIR]",
		Summary: "verify that a backup can be restored, including every picture",
		Manual: `
Restores the newest state of a backup in a temporary folder. It checks that every
referenced picture exists, and reads and decrypts every piece of the backup. If the
check passes, 'gatehouse restore' will recover every record and picture up to the
printed log entry and time.

It needs no node and does not change the backup, which may be read-only or in use. The
--scratch folder needs enough free space for the state, without the pictures. The space
is freed afterwards. The keys are stored there during the run, so use a server that is
allowed to hold the data.

Exit codes: 0 complete; 1 a piece is damaged or missing (the message names it); 2 wrong
usage; 12 there is not enough space in --scratch; 13 the backup needs a newer release.

Example:
  gatehouse backup verify --from /mnt/backup --keys-from /mnt/keys`,
		Flags: func(fs *flag.FlagSet) {
			o.access.defineSource(fs, &o.source)
			fs.StringVar(&o.scratch, "scratch", "", "existing `DIR` for the temporary folder (default: $TMPDIR, else /var/tmp)")
		},
		Run: o.runVerify,
	}, {
		Name: "backup drill", Plain: true, Args: "--from DIR --keys-from DIR --scratch DIR", Summary: "test a backup by restoring it into a scratch folder",
		Manual: `
Restores the newest state of a backup into a scratch folder. It compares the state's
hash and the audit logs with the values that the cluster has signed. It checks that all
pictures exist and decrypts a sample. It then deletes the restored data. It is quicker
than 'gatehouse backup verify', which reads every picture. It needs no node, only enough
free space for the state. The cluster keeps running.

If the backup is writable, the drill is recorded in the backup, where the cluster and
'gatehouse backup prune' can see it.

A node runs a drill automatically every week, with its own keys, and raises an alarm if
no drill has succeeded for eight days. In addition, run this command once a year with
your stored copy of the recovery secret. Use a server that is allowed to hold the data
temporarily.

Exit codes: 0 the backup can be restored; 1 it cannot; 2 wrong usage.

Example:
  gatehouse backup drill --from /mnt/backup --keys-from /mnt/keys --scratch /var/tmp/drill`,
		Flags: func(fs *flag.FlagSet) {
			o.access.defineSource(fs, &o.source)
			fs.StringVar(&o.scratch, "scratch", "", "new or empty `DIR` to restore into")
		},
		Requires: "--scratch DIR", Run: o.runDrill,
	}, {
		Name: "backup prune", Plain: true, Args: "--from DIR --keys-from DIR [--days N] [--dry-run]", Summary: "delete old data from a backup",
		Manual: `
Deletes state copies and log parts that are older than --days, and pictures that the
cluster deleted more than --days ago. It also deletes key copies that are older than
30 days. It always keeps the two newest state copies, all audit logs, and everything
needed to restore to any time within --days.

In a bucket with versioning, it also deletes the noncurrent versions. Versions under an
object lock are deleted by the first run after the lock expires.

'gatehouse install --prune' runs it every day. Do that on a server outside the cluster,
so that the nodes need no right to delete. It needs no secret and decrypts nothing. For an
object store, its credentials must allow reading, listing and deleting objects and their
versions. They must also allow writing to the folder 'pruned'. The command leaves a
report there, which the cluster copies into the audit log.

As a safeguard, the command deletes nothing if no drill has succeeded since a week
before the newest state copy was written.

Exit codes: 0 done; 1 refused or failed; 2 wrong usage.

Example:
  gatehouse backup prune --from /mnt/backup --keys-from /mnt/keys --dry-run`,
		Flags: func(fs *flag.FlagSet) {
			defineFrom(fs, &o.source)
			o.access.defineStoreFlags(fs)
			fs.IntVar(&o.days, "days", 30, "keep what a restore to any time within the last `N` days needs (default 30, at least 3)")
			fs.BoolVar(&o.dryRun, "dry-run", false, "show what would be deleted, and delete nothing")
		},
		Requires: "--from DIR and --keys-from DIR", Run: o.runPrune,
	}, RestoreCommand()}
}

type offlineOptions struct {
	source  offline.Source
	access  backupAccessFlags
	scratch string
	days    int
	dryRun  bool
}

func (o *offlineOptions) runVerify(ctx context.Context, c *cli.Call, _ []string) error {
	if err := o.access.prepareSource(ctx, c, &o.source); err != nil {
		return err
	}
	v, err := offline.VerifyBackup(ctx, o.source, cmp.Or(o.scratch, os.Getenv("TMPDIR"), largeTempDir()), time.Now())
	return cli.Finish(c, v, c.FailWithNodeCode(err), describeVerifyResult)
}

func (o *offlineOptions) runDrill(ctx context.Context, c *cli.Call, _ []string) error {
	if err := o.access.prepareSource(ctx, c, &o.source); err != nil {
		return err
	}
	d, err := offline.Drill(ctx, o.source, o.scratch, time.Now())
	return cli.Finish(c, d, c.FailWithNodeCode(err), describeDrillResult)
}

func (o *offlineOptions) runPrune(ctx context.Context, c *cli.Call, _ []string) error {
	if o.days < MinPruneDays {
		return cli.Usagef("--days must be at least %d", MinPruneDays)
	}
	if err := o.access.loadStoreAccess(&o.source); err != nil {
		return err
	}
	p, err := offline.PruneBackup(ctx, o.source, time.Duration(o.days)*24*time.Hour, !o.dryRun, time.Now())
	return cli.Finish(c, p, c.FailWithNodeCode(err), func(p *offline.PruneResult) string { return describePruneResult(p, o.dryRun) })
}

func describeVerifyResult(v *offline.VerifyResult) string {
	return fmt.Sprintf(
		"The backup is complete: a restore has every record and picture up to entry %d of %s.\nRead: %s, among them %d of the state and %s.\n",
		v.Index, cli.FormatTime(v.Until), cli.Plural(v.Pieces, "piece"), v.Copies, cli.Plural(v.Pictures, "picture")) +
		describeTenantKeys(v.TenantKeys)
}

// describeTenantKeys names the keys that protected tenants need besides the backup.
func describeTenantKeys(all []offline.TenantKey) string {
	if len(all) == 0 {
		return ""
	}
	var w cli.Text
	w.WriteString("These tenants' data also needs their keys in the HSM, which are not in the backup and were not tested:\n")
	for _, k := range all {
		w.Printf("  %s: key %q\n", k.Tenant, k.Label)
	}
	w.WriteString("A tenant stays locked unless the node has the --hsm flags and its token has the original key.\n")
	return w.String()
}

// largeTempDir prefers /var/tmp, because /tmp is often in memory.
func largeTempDir() string {
	if unix.Access("/var/tmp", unix.W_OK) == nil {
		return "/var/tmp"
	}
	return os.TempDir()
}

func describeDrillResult(d *offline.DrillResult) string {
	text := fmt.Sprintf(
		"The backup can be restored: up to entry %d of %s, with %d audit logs that match their signed checkpoints. Opened: %s.\n",
		d.Index, cli.FormatTime(d.Until), d.Logs, cli.Plural(d.Pictures, "picture"))
	if d.Waiting > 0 {
		text += fmt.Sprintf("%d pictures of the last ten minutes are not in the backup; the cluster may still be writing them.\n", d.Waiting)
	}
	if d.NotNoted != "" {
		text += "The cluster will not learn of this drill, because it could not be noted in the backup: " + d.NotNoted + "\n"
	}
	return text + describeTenantKeys(d.TenantKeys)
}

// MinPruneDays is the shortest backup retention: a mistake may only be noticed after a weekend.
const MinPruneDays = 3

func describePruneResult(p *offline.PruneResult, dry bool) string {
	did := "Deleted"
	if dry {
		did = "It would delete"
	}
	text := fmt.Sprintf("%s %d copies of the state, %d parts of the log, %d pictures and %d copies of the keys: %d MB.\n",
		did, p.Copies, p.Log, p.Pictures, p.Keys, p.Bytes/1e6)
	if p.Versions > 0 {
		text += fmt.Sprintf("%s %s that the bucket had kept hidden.\n", did, cli.Plural(p.Versions, "version"))
	}
	if p.Locked > 0 {
		text += fmt.Sprintf("The store's object lock still keeps %s that would be due.\n", cli.Plural(p.Locked, "version"))
	}
	if p.NotReported != "" {
		text += "The audit log will not show this, because no report could be left in the backup: " + p.NotReported + "\n"
	}
	return text
}
