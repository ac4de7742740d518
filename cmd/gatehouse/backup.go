package main

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/archive"
	"gatehouse/appliance/client"
	"gatehouse/store/backup"
)

func backupCommands() []command {
	return []command{backupSecretCommand(), backupEnableCommand(), backupStatusCommand(), backupVerifyCommand(), backupDrillCommand(), backupPruneCommand(), restoreCommand()}
}

func backupSecretCommand() command {
	return command{
		name: "backup secret", plain: true, summary: "make a recovery secret for a new backup",
		manual: `
Prints a new recovery secret: one line, which opens a backup and the keys in it. No
server keeps it. Print it or write it down, keep it away from the servers and from the
backup, for example in two safes, and enter it from there in 'gatehouse backup enable'.

Without the secret nobody can restore the backup. Whoever has the secret and both of the
backup's folders can read everything.

Example:
  gatehouse backup secret`,
		flags: func(*flag.FlagSet) func(context.Context, *call, []string) error {
			return func(_ context.Context, c *call, args []string) error {
				if err := arguments(args); err != nil {
					return err
				}
				s, err := backup.NewSecret(rand.Reader)
				if err != nil {
					return err
				}
				made := struct {
					Secret string `json:"secret"`
				}{s.Text()}
				show(c, &made, func(*struct {
					Secret string `json:"secret"`
				}) string {
					return made.Secret + "\n"
				})
				return nil
			}
		},
	}
}

func backupEnableCommand() command {
	return command{
		name: "backup enable", online: true, args: "--to DIR --keys-to DIR [--secret-file FILE]", summary: "back up the cluster from now on",
		manual: `
From now on the cluster writes everything into two folders: the log every ten seconds, a
copy of its data every six hours, and pictures as they come. If all servers are lost, at
most the last minute is lost with them ('gatehouse restore').

Both folders must exist on every node at the same path, for example as NFS mounts from
another building, and be writable for the node's user (a service needs ReadWritePaths=,
see the runbook):

  --to       the data, encrypted
  --keys-to  the keys, encrypted. Put them on another server than the data: copies older
             than 30 days are deleted there, so that erased people cannot come back

Instead of a folder each can be in an S3-compatible store inside the bank, with an address
like https://s3.bank.example:9000/BUCKET/FOLDER (?region=REGION if it has one). Its
credentials, one line in --store-credentials, need to read, write and list. Better if they
cannot delete: whoever takes over the cluster then cannot destroy its backup. 'gatehouse
backup prune' deletes what is old, with credentials of its own.

The recovery secret ('gatehouse backup secret') is read from --secret-file, or from
stdin; on a terminal the input is hidden. Enter it from where you keep it. The node
writes a test into both folders, opens it with the secret, and forgets the secret.

Requires version 4 of the commands ('gatehouse cluster finalise').

Example:
  gatehouse backup enable --to /mnt/backup --keys-to /mnt/keys`,
		flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
			var s appliance.Source
			fs.StringVar(&s.Target, "to", "", "`DIR` or store for the data, for every node")
			fs.StringVar(&s.Keys, "keys-to", "", "`DIR` or store for the keys, for every node")
			o := openFlags(fs)
			return func(ctx context.Context, c *call, args []string) error {
				if s.Target == "" || s.Keys == "" || len(args) > 0 {
					return fmt.Errorf("%w: it needs --to DIR and --keys-to DIR", errUsage)
				}
				if err := o.open(ctx, c, &s); err != nil {
					return err
				}
				b := api.BackupRequest{Target: s.Target, KeysTarget: s.Keys, Secret: s.Secret, Access: storeAccess(s.Access), KeysAccess: storeAccess(s.KeysAccess)}
				if s.Authority != "" {
					b.StoreAuthority = &s.Authority
				}
				return with(c, func(n *client.Client) (*api.Backup, error) { return n.EnableBackup(ctx, b) }, describeBackup)
			}
		},
	}
}

// recoverySecret reads one, and tells a mistyped one before anything is asked of it.
func recoverySecret(ctx context.Context, c *call, file string) (string, error) {
	text, err := readSecret(ctx, c, file, "recovery secret", false)
	if err != nil {
		return "", err
	}
	if _, err := backup.ParseSecret(text); err != nil {
		return "", &inputError{file, err}
	}
	return text, nil
}

func backupStatusCommand() command {
	return command{
		name: "backup status", online: true, summary: "show how up to date the backup is",
		manual: `
Shows where the backup is written, up to which log entry, how old the oldest entry and
the oldest picture are that are missing there, and when the last drill succeeded.

Exit codes: 0 up to date; 1 there is no backup, its log is more than a minute behind, its
pictures more than ten, or the last good drill is older than eight days.

Example:
  gatehouse backup status --json`,
		flags: func(*flag.FlagSet) func(context.Context, *call, []string) error {
			return func(ctx context.Context, c *call, args []string) error {
				if err := arguments(args); err != nil {
					return err
				}
				return with(c, func(n *client.Client) (*api.Backup, error) {
					b, err := n.Backup(ctx)
					if err == nil && advice(b) != "" {
						c.exit = exitFailure
					}
					return b, err
				}, describeBackup)
			}
		},
	}
}

// drillAge is when a drill is due: one a week, and a day.
const drillAge = 8 * 24 * time.Hour

// advice says what is to be done about the backup; empty: nothing.
func advice(b *api.Backup) string {
	switch {
	case !b.Enabled:
		return "There is no backup: run 'gatehouse backup enable'."
	case b.Index == nil: // the caller's tenant does not run the cluster
	case or(b.LagSeconds, 0) > 60, or(b.PicturesLagSeconds, 0) > archive.PicturesLate.Seconds():
		return "The backup is late: check that the folders are mounted, writable and not full."
	case b.DrilledAt == nil || time.Since(*b.DrilledAt) > drillAge:
		return "No drill has shown yet, or lately, that the backup can be restored. A node tries it by itself; or run 'gatehouse backup drill'."
	}
	return ""
}

func describeBackup(b *api.Backup) string {
	var w strings.Builder
	if b.Enabled && b.Index == nil {
		return "There is a backup. Only the tenant that runs the cluster sees its state.\n"
	}
	if b.Enabled {
		line(&w, "data", or(b.Target, "elsewhere"))
		line(&w, "keys", or(b.KeysTarget, "elsewhere"))
		line(&w, "log", fmt.Sprintf("up to entry %d, %.0f s behind", or(b.Index, 0), or(b.LagSeconds, 0)))
		line(&w, "pictures", fmt.Sprintf("%.0f s behind", or(b.PicturesLagSeconds, 0)))
		if b.StateCopiedAt != nil {
			line(&w, "copied", clock(*b.StateCopiedAt))
		}
		if b.DrilledAt != nil {
			line(&w, "drilled", clock(*b.DrilledAt))
		}
		if b.Error != nil {
			line(&w, "error", *b.Error)
		}
	}
	if a := advice(b); a != "" {
		fmt.Fprintln(&w, a)
	}
	return w.String()
}

// maxCredentials is room for a hundred stores.
const maxCredentials = 64 << 10

// opening flags say what opens a backup.
type opening struct{ secret, credentials, authority *string }

func openFlags(fs *flag.FlagSet) *opening {
	o := &opening{secret: fs.String("secret-file", "-", "read the recovery secret from this `FILE` (- is stdin)")}
	o.storeFlags(fs)
	return o
}

func (o *opening) storeFlags(fs *flag.FlagSet) {
	o.credentials = fs.String("store-credentials", "", "`FILE` with a line for each store: ADDRESS KEY SECRET")
	o.authority = fs.String("store-ca", "", "PEM `FILE` with the authority that the stores have their certificates from")
}

func (o *opening) open(ctx context.Context, c *call, s *appliance.Source) (err error) {
	if err := o.stores(s); err != nil {
		return err
	}
	s.Secret, err = recoverySecret(ctx, c, *o.secret)
	return err
}

func (o *opening) stores(s *appliance.Source) error {
	if *o.authority != "" {
		b, err := readSmall(*o.authority, maxCertificate)
		if err != nil {
			return err
		}
		s.Authority = string(b)
	}
	for address, to := range map[string]*backup.Access{s.Target: &s.Access, s.Keys: &s.KeysAccess} {
		if !(backup.Location{Address: address}).Remote() {
			continue
		}
		if *o.credentials == "" {
			return fmt.Errorf("%w: a store needs --store-credentials FILE", errUsage)
		}
		b, err := readSmall(*o.credentials, maxCredentials)
		if err != nil {
			return err
		}
		if *to, err = backup.ReadAccess(string(b), address); err != nil {
			return &inputError{*o.credentials, err}
		}
	}
	return nil
}

func storeAccess(a backup.Access) *api.StoreAccess {
	if a.Key == "" {
		return nil
	}
	return &api.StoreAccess{Key: a.Key, Secret: a.Secret}
}

// defineSource defines the flags of a backup that is read.
func defineSource(fs *flag.FlagSet, s *appliance.Source) *opening {
	fs.StringVar(&s.Target, "from", "", "`DIR` or store with the backup's data")
	fs.StringVar(&s.Keys, "keys-from", "", "`DIR` or store with the backup's keys")
	return openFlags(fs)
}

// source of a restore, with what shows how far it is.
func (c *call) source(ctx context.Context, s *appliance.Source, o *opening) error {
	if s.Target == "" || s.Keys == "" {
		return fmt.Errorf("%w: it needs --from DIR and --keys-from DIR", errUsage)
	}
	shown := ""
	s.Progress = func(what string, done, total int) {
		now := fmt.Sprintf("%s: %d %%\n", what, 100*done/max(1, total)/10*10)
		if !c.json && now != shown {
			fmt.Fprint(c.err, now)
			shown = now
		}
	}
	return o.open(ctx, c, s)
}

func backupVerifyCommand() command {
	return command{
		name: "backup verify", plain: true, args: "--from DIR --keys-from DIR", summary: "read every piece of a backup",
		manual: `
Reads and decrypts every piece of a backup, and checks that no part of the log is missing.
It needs no node and changes nothing. A backup that passes is complete; that it can be
restored, 'gatehouse backup drill' shows.

Exit codes: 0 complete; 1 a piece is damaged or missing, which is named; 2 wrong usage.

Example:
  gatehouse backup verify --from /mnt/backup --keys-from /mnt/keys`,
		flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
			var s appliance.Source
			o := defineSource(fs, &s)
			return func(ctx context.Context, c *call, args []string) error {
				if err := arguments(args); err != nil {
					return err
				}
				if err := c.source(ctx, &s, o); err != nil {
					return err
				}
				v, err := appliance.VerifyBackup(ctx, s)
				if err != nil {
					return c.broken(err)
				}
				show(c, v, func(v *backup.Verified) string {
					return fmt.Sprintf("The backup is complete: %d pieces, of them %d copies of the state and %d pictures, up to entry %d.\n", v.Pieces, v.Copies, v.Pictures, v.Index)
				})
				return nil
			}
		},
	}
}

func backupDrillCommand() command {
	return command{
		name: "backup drill", plain: true, args: "--from DIR --keys-from DIR --scratch DIR", summary: "restore a backup into a scratch folder, to see that it works",
		manual: `
Restores the newest state of a backup into a scratch folder, compares its hash and its
audit logs with what the cluster has signed, opens pictures with the restored keys, and
deletes everything again. It needs no node and no network, but as much space as a node,
without the pictures. The cluster and its backup go on meanwhile.

A node does the same every week by itself, with the keys that it has: it raises an alarm if
no drill has succeeded for eight days. Run this once a year, with the secret from where you
keep it, on a server that may see the data for a moment.

Exit codes: 0 the backup can be restored; 1 it cannot; 2 wrong usage.

Example:
  gatehouse backup drill --from /mnt/backup --keys-from /mnt/keys --scratch /var/tmp/drill`,
		flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
			var s appliance.Source
			o := defineSource(fs, &s)
			scratch := fs.String("scratch", "", "new or empty `DIR` to restore into")
			return func(ctx context.Context, c *call, args []string) error {
				if *scratch == "" || len(args) > 0 {
					return fmt.Errorf("%w: it needs --scratch DIR", errUsage)
				}
				if err := c.source(ctx, &s, o); err != nil {
					return err
				}
				d, err := appliance.Drill(ctx, s, *scratch, time.Now())
				if err != nil {
					return c.broken(err)
				}
				show(c, d, func(d *appliance.Drilled) string {
					text := fmt.Sprintf("The backup can be restored: up to entry %d of %s, with %d audit logs that match their signed checkpoints. %d pictures were opened.\n",
						d.Index, clock(d.Until), d.Logs, d.Pictures)
					if d.Waiting > 0 {
						text += fmt.Sprintf("%d pictures of the last ten minutes were not in the backup yet.\n", d.Waiting)
					}
					return text
				})
				return nil
			}
		},
	}
}

// leastDays that a backup must go back: a mistake is found after a weekend.
const leastDays = 3

func backupPruneCommand() command {
	return command{
		name: "backup prune", plain: true, args: "--from DIR --keys-from DIR [--days N] [--dry-run]", summary: "delete what is old in a backup",
		manual: `
Deletes what nobody would restore: copies of the data, and the log behind them, that are
older than --days; pictures that were deleted in the cluster so long ago; and copies of
the keys that are older than 30 days. What a restore to any time within --days needs is
kept, and so are the newest two copies and all audit logs.

Run it every day, away from the cluster's servers: whoever takes over the cluster then
cannot destroy its backup. It needs no recovery secret and can read nothing. For a store,
give it credentials that may read, list and delete.

It refuses if no drill has succeeded in the week before the newest copy.

Exit codes: 0 done; 1 refused or failed; 2 wrong usage.

Example:
  gatehouse backup prune --from /mnt/backup --keys-from /mnt/keys --dry-run`,
		flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
			var s appliance.Source
			o := &opening{}
			fs.StringVar(&s.Target, "from", "", "`DIR` or store with the backup's data")
			fs.StringVar(&s.Keys, "keys-from", "", "`DIR` or store with the backup's keys")
			o.storeFlags(fs)
			days := fs.Int("days", 30, "keep what a restore to any time within the last `N` days needs")
			dry := fs.Bool("dry-run", false, "show what would be deleted, and delete nothing")
			return func(ctx context.Context, c *call, args []string) error {
				if s.Target == "" || s.Keys == "" || len(args) > 0 || *days < leastDays {
					return fmt.Errorf("%w: it needs --from DIR and --keys-from DIR, and at least %d --days", errUsage, leastDays)
				}
				if err := o.stores(&s); err != nil {
					return err
				}
				p, err := appliance.PruneBackup(ctx, s, time.Duration(*days)*24*time.Hour, !*dry)
				if err != nil {
					return c.broken(err)
				}
				show(c, p, func(p *backup.Pruned) string {
					did := "Deleted"
					if *dry {
						did = "It would delete"
					}
					return fmt.Sprintf("%s %d copies of the state, %d parts of the log, %d pictures and %d copies of the keys: %d MB.\n", did, p.Copies, p.Log, p.Pictures, p.Keys, p.Bytes/1e6)
				})
				return nil
			}
		},
	}
}

func restoreCommand() command {
	return command{
		name: "restore", plain: true, args: "--from DIR --keys-from DIR --data DIR [--until TIME]", summary: "bring the cluster back from its backup",
		manual: `
Restores the newest state of a backup into the new or empty directory --data. The node
that is started with it is the whole cluster: with its clients and their credentials,
people, pictures and audit logs. Other servers join it as new ones ('gatehouse cluster
invite'). Erased people stay erased, and revoked credentials stay revoked.

Use it if all nodes are lost. If one of them is left, use that instead: 'gatehouse data
recover'. NEVER START A FORMER NODE AGAIN: the backup refuses it from now on, but clients
that still reach it would not. To only see whether the backup works, use 'gatehouse backup
drill'.

Pictures follow once the node runs, those first that are asked for. It therefore needs the
backup at the same path or address as here, until 'gatehouse cluster status' shows no missing
pictures.

What the backup did not have yet, at most the last minute, is lost, erasures too: repeat
those that were asked for after the time that is printed. Each audit log is closed and
continues as a new one (a new epoch), whose first events say so. Send auditors the new
keys: 'gatehouse audit trust'.

If the newest pieces of the backup were deleted or have not arrived where you restore from,
it refuses, and says how much is missing. Look for another copy of the backup first. If
there is none, --accept-loss restores what is left.

--until goes back to an earlier time, for example to just before a mistake: verifications,
results, lists and settings are then as they were. Some things stay as they are today.
People who were erased since remain erased. Credentials that were revoked remain revoked,
those that were created since are gone, and everybody has to sign in again. The audit logs
keep every event.

The directory gets a new key file, --seal-file. Add other ways to unseal the node once
it runs: 'gatehouse seal add'. A restore that was interrupted continues if you repeat the
command.

Exit codes: 0 done; 1 refused, nothing was changed; 2 wrong usage; 12 the directory is not
empty or cannot be used; 13 the backup needs a newer release.

Example:
  gatehouse restore --from /mnt/backup --keys-from /mnt/keys --data /var/lib/gatehouse
  gatehouse run --data /var/lib/gatehouse --peer server-1:8444`,
		flags: func(fs *flag.FlagSet) func(context.Context, *call, []string) error {
			var r appliance.Restoring
			o := defineSource(fs, &r.Source)
			fs.StringVar(&r.Data, "data", "", "the new node's `DIR`")
			fs.BoolVar(&r.Cut, "accept-loss", false, "restore what there is, although the newest pieces of the backup are missing")
			fs.StringVar(&r.SealFile, "seal-file", "", "`FILE` for the new key (default: DIR.seal)")
			var until *instant
			fs.Var(timeFlag{&until}, "until", "restore everything as it was at this `TIME` (RFC 3339), instead of the newest state")
			approved := fs.String("approved-by", "", "record in the audit log who or what authorised it: `CODE`s separated by commas")
			return func(ctx context.Context, c *call, args []string) (err error) {
				if r.Data == "" || len(args) > 0 {
					return fmt.Errorf("%w: it needs --data DIR", errUsage)
				}
				if r.Approved, err = approvals(*approved); err != nil {
					return err
				}
				if until != nil {
					r.Until = *until.time()
				}
				if err := c.source(ctx, &r.Source, o); err != nil {
					return err
				}
				done, err := appliance.Restore(ctx, r, time.Now())
				if err != nil {
					return c.broken(err)
				}
				show(c, done, describeRestored)
				return nil
			}
		},
	}
}

func describeRestored(r *appliance.Restored) string {
	var w strings.Builder
	fmt.Fprintf(&w, "The cluster %s was restored up to %s (entry %d). Whatever came later is lost.\n", r.Cluster, clock(r.Until), r.Index)
	fmt.Fprintf(&w, "The key that unseals it is in %s.\nStart it: gatehouse run --data %s\nThen it fetches its %d pictures from the backup, those first that somebody asks for.\nNever start a former node again.\n", r.SealFile, r.Data, r.Pictures)
	fmt.Fprintf(&w, "Whoever was erased after %s is back: repeat the erasures that were asked for later ('gatehouse subject erase').\n", clock(r.Erased))
	return w.String()
}
