package backup

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func backupInfoCommand() cli.Command {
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
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var s offline.Source
			o := defineSource(fs, &s)
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args); err != nil {
					return err
				}
				if s.Target == "" && s.Keys == "" {
					return cli.CallAndPrint(c, func(n *client.Client) (*api.BackupArchives, error) {
						all, err := n.BackupArchives(ctx)
						if err == nil && (len(all.Archives) == 0 ||
							slices.ContainsFunc(all.Archives, func(a api.BackupArchive) bool { return a.Error != nil })) {
							c.Exit = cli.ExitFailure
						}
						return all, err
					}, describeArchives)
				}
				if err := prepareSource(c, ctx, &s, o); err != nil {
					return err
				}
				all, err := offline.DescribeBackup(ctx, s, time.Now())
				if err != nil {
					return c.FailWithNodeCode(err)
				}
				cli.Show(c, all, describeArchives)
				return nil
			}
		},
	}
}

func describeArchives(all *api.BackupArchives) string {
	if len(all.Archives) == 0 {
		return "No backup is enabled. To look at a former one, give --from and --keys-from.\n"
	}
	var w strings.Builder
	for i, a := range all.Archives {
		if i > 0 {
			w.WriteString("\n")
		}
		cli.WriteField(&w, "data", a.Target)
		cli.WriteField(&w, "keys", a.KeysTarget)
		if a.Error != nil {
			cli.WriteField(&w, "error", *a.Error)
			continue
		}
		for _, window := range a.Windows {
			cli.WriteField(&w, "restore", fmt.Sprintf("from %s to %s (epoch %d)", window.From.Format(time.RFC3339),
				window.Until.Format(time.RFC3339), window.Epoch))
		}
		if len(a.Windows) == 0 {
			cli.WriteField(&w, "restore", "not possible yet")
		}
		total := int64(0)
		for _, part := range []struct {
			name, unit string
			api.BackupUsage
		}{{"state", "file", a.StateCopies}, {"log", "file", a.LogParts}, {"audit", "segment", a.AuditSegments},
			{"pictures", "file", a.Pictures}, {"key-ring", "file", a.KeyCopies}} {
			cli.WriteField(&w, part.name, formatMegabytes(part.Bytes)+" in "+cli.Plural(part.Count, part.unit))
			total += part.Bytes
		}
		cli.WriteField(&w, "total", formatMegabytes(total))
		if a.DrilledAt != nil {
			cli.WriteField(&w, "drilled", cli.FormatTime(*a.DrilledAt))
		}
	}
	return w.String()
}

func formatMegabytes(n int64) string { return fmt.Sprintf("%.2f MB", float64(n)/1e6) }

func backupVerifyCommand() cli.Command {
	return cli.Command{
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
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var s offline.Source
			o := defineSource(fs, &s)
			scratch := fs.String("scratch", "", "existing `DIR` for the temporary folder (default: $TMPDIR, else /var/tmp)")
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args); err != nil {
					return err
				}
				if err := prepareSource(c, ctx, &s, o); err != nil {
					return err
				}
				v, err := offline.VerifyBackup(ctx, s, cmp.Or(*scratch, os.Getenv("TMPDIR"), largeTempDir()), time.Now())
				if err != nil {
					return c.FailWithNodeCode(err)
				}
				cli.Show(c, v, func(v *offline.VerifyResult) string {
					return fmt.Sprintf(
						"The backup is complete: a restore has every record and picture up to entry %d of %s.\nRead: %s, among them %d of the state and %s.\n",
						v.Index, cli.FormatTime(v.Until), cli.Plural(v.Pieces, "piece"), v.Copies, cli.Plural(v.Pictures, "picture")) +
						describeTenantKeys(v.TenantKeys)
				})
				return nil
			}
		},
	}
}

// describeTenantKeys names the keys that protected tenants need besides the backup.
func describeTenantKeys(all []offline.TenantKey) string {
	if len(all) == 0 {
		return ""
	}
	var w strings.Builder
	w.WriteString("These tenants' data also needs their keys in the HSM, which are not in the backup and were not tested:\n")
	for _, k := range all {
		fmt.Fprintf(&w, "  %s: key %q\n", k.Tenant, k.Label)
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

func backupDrillCommand() cli.Command {
	return cli.Command{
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
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var s offline.Source
			o := defineSource(fs, &s)
			scratch := fs.String("scratch", "", "new or empty `DIR` to restore into")
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if *scratch == "" || len(args) > 0 {
					return fmt.Errorf("%w: requires --scratch DIR", cli.ErrUsage)
				}
				if err := prepareSource(c, ctx, &s, o); err != nil {
					return err
				}
				d, err := offline.Drill(ctx, s, *scratch, time.Now())
				if err != nil {
					return c.FailWithNodeCode(err)
				}
				cli.Show(c, d, func(d *offline.DrillResult) string {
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
				})
				return nil
			}
		},
	}
}

// minPruneDays is the shortest backup retention: a mistake may only be noticed after a weekend.
const minPruneDays = 3

func backupPruneCommand() cli.Command {
	return cli.Command{
		Name: "backup prune", Plain: true, Args: "--from DIR --keys-from DIR [--days N] [--dry-run]", Summary: "delete old data from a backup",
		Manual: `
Deletes state copies and log parts that are older than --days, and pictures that the
cluster deleted more than --days ago. It also deletes key copies that are older than
30 days. It always keeps the two newest state copies, all audit logs, and everything
needed to restore to any time within --days.

In a bucket with versioning, it also deletes the noncurrent versions. Versions under an
object lock are deleted by the first run after the lock expires.

Run it every day on a server outside the cluster, so that an intruder in the cluster
cannot destroy the backup. It needs no recovery secret and can decrypt nothing. For an
object store, its credentials must allow reading, listing and deleting objects and their
versions. They must also allow writing to the folder 'pruned'. The command leaves a
report there, which the cluster copies into the audit log.

As a safeguard, the command deletes nothing if no drill has succeeded since a week
before the newest state copy was written.

Exit codes: 0 done; 1 refused or failed; 2 wrong usage.

Example:
  gatehouse backup prune --from /mnt/backup --keys-from /mnt/keys --dry-run`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var s offline.Source
			o := &backupAccessFlags{}
			fs.StringVar(&s.Target, "from", "", "`DIR` or store with the backup's data")
			fs.StringVar(&s.Keys, "keys-from", "", "`DIR` or store with the backup's keys")
			o.defineStoreFlags(fs)
			days := fs.Int("days", 30, "keep what a restore to any time within the last `N` days needs (default 30, at least 3)")
			dry := fs.Bool("dry-run", false, "show what would be deleted, and delete nothing")
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if s.Target == "" || s.Keys == "" || len(args) > 0 {
					return fmt.Errorf("%w: requires --from DIR and --keys-from DIR", cli.ErrUsage)
				}
				if *days < minPruneDays {
					return fmt.Errorf("%w: --days must be at least %d", cli.ErrUsage, minPruneDays)
				}
				if err := o.loadStoreAccess(&s); err != nil {
					return err
				}
				p, err := offline.PruneBackup(ctx, s, time.Duration(*days)*24*time.Hour, !*dry, time.Now())
				if err != nil {
					return c.FailWithNodeCode(err)
				}
				cli.Show(c, p, func(p *offline.PruneResult) string { return describePruneResult(p, *dry) })
				return nil
			}
		},
	}
}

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
