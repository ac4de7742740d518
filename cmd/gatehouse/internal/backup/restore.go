package backup

import (
	"context"
	"flag"
	"strings"
	"time"

	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func RestoreCommand() cli.Command {
	var o restoreOptions
	return cli.Command{
		Name: "restore", Plain: true, Args: "--from DIR --keys-from DIR --data DIR [--until TIME] [--copy]", Summary: "restore the cluster from its backup",
		Manual: `
Restores the newest state of a backup into the new or empty directory --data. A node
started on that directory forms a one-node cluster, with all clients, credentials,
people, pictures and audit logs. Other servers then join it as new nodes ('gatehouse
cluster invite'). Erased people stay erased, and revoked credentials stay revoked.

Use it if all nodes are lost. If any node is left, use 'gatehouse data recover' instead.
On a bare server, 'gatehouse install --restore' also sets up the service.

The restored cluster takes over the backup, so the command first watches it for 60
seconds, and fails if a cluster still uses it. NEVER START A FORMER NODE AGAIN. The node
fetches the pictures after it has started: keep the backup available until 'gatehouse
cluster status' shows none missing. Repeat any erasure that was requested after the
printed time, and send auditors the new keys ('gatehouse audit trust').

--copy makes a trial restore beside production, and leaves the backup unchanged. --until
restores an earlier time, and lists what it did not undo. If pieces are damaged and there
is no better copy, --accept-loss stops at the last good one. An interrupted restore
continues if you repeat the command. The procedures are in docs/operations/restore.md.

The node gets a new key file, or with the --hsm flags an HSM slot. No key of the former
nodes is needed.

Exit codes: 0 done; 1 refused, nothing was changed; 2 wrong usage; 12 the directory is not
empty or cannot be used; 13 the backup needs a newer release.

Example:
  gatehouse restore --from /mnt/backup --keys-from /mnt/keys --data /var/lib/gatehouse
  gatehouse run --data /var/lib/gatehouse --peer server-1:8444`,
		Flags: func(fs *flag.FlagSet) {
			o.access.defineSource(fs, &o.restore.Source)
			fs.StringVar(&o.restore.Data, "data", "", "the new node's `DIR`")
			fs.BoolVar(&o.restore.AcceptLoss, "accept-loss", false, "stop at the last good piece if later ones are damaged or missing")
			fs.BoolVar(&o.restore.Copy, "copy", false, "make a trial copy: leave the backup untouched, and start with backup, webhooks and log forwarding off")
			fs.BoolVar(&o.restore.ClusterIsGone, "cluster-is-gone", false, "take over the backup without checking for a running cluster")
			fs.StringVar(&o.restore.SealFile, "seal-file", "", "`FILE` for the new key (default: DIR.seal)")
			cli.DefineHSMSlot(fs, &o.restore.HSM)
			cli.TimeVar(fs, &o.until, "until", "restore everything as it was at this `TIME` (RFC 3339), instead of the newest state")
			fs.StringVar(&o.approvedBy, "approved-by", "", "record in the audit log who or what authorised it: `CODE`s separated by commas")
		},
		Requires: "--data DIR", Run: o.run,
	}
}

type restoreOptions struct {
	restore    offline.RestoreOptions
	access     backupAccessFlags
	until      *time.Time
	approvedBy string
}

func (o *restoreOptions) run(ctx context.Context, c *cli.Call, _ []string) (err error) {
	if err := cli.CheckHSM(o.restore.HSM); err != nil {
		return err
	}
	if o.restore.Approved, err = cli.ParseApprovals(o.approvedBy); err != nil {
		return err
	}
	o.restore.Until = cli.ValueOr(o.until, time.Time{})
	if err := o.access.prepareSource(ctx, c, &o.restore.Source); err != nil {
		return err
	}
	done, err := offline.Restore(ctx, o.restore, time.Now())
	if err != nil {
		return c.FailWithNodeCode(err)
	}
	cli.Show(c, done, func(done *offline.RestoreResult) string {
		return describeRestoreResult(done, o.restore.Until, cli.FormatHSMArgs(o.restore.HSM.Config))
	})
	return nil
}

func describeRestoreResult(r *offline.RestoreResult, asked time.Time, hsmArgs string) string {
	var w cli.Text
	say := func(format string, a ...any) { w.Printf(format+"\n", a...) }
	say("The cluster %s was restored up to %s (entry %d). Whatever came later is lost.", r.Cluster, cli.FormatTime(r.Until), r.Index)
	if asked.After(r.Erased.Add(time.Second)) && r.Loss == nil {
		say("The backup ends before the time in --until, so this is its newest state.")
	} else if !asked.IsZero() {
		say("Later rejections and findings are undone too. Have compliance repeat them, or those people may be approved.")
	}
	describeLosses(say, r)
	if len(r.NotUndone) > 0 {
		say("Not undone, or gone although you may need it:")
		for _, item := range r.NotUndone {
			say("  %s", item)
		}
	}
	if r.SealFile == "" {
		say("The HSM unseals it.\nStart it: gatehouse run --data %s%s", r.Data, hsmArgs)
	} else {
		say("The key that unseals it is in %s.\nStart it: gatehouse run --data %s", r.SealFile, r.Data)
	}
	if r.Pictures > 0 {
		say("It then fetches %s from the backup, requested ones first.", cli.Plural(r.Pictures, "picture"))
	}
	if r.Tiered > 0 {
		say("The storage tier keeps %s. If the node cannot reach it, it reads them from the backup: see 'gatehouse tier status'.",
			cli.Plural(r.Tiered, "picture"))
	}
	w.WriteString(describeTenantKeys(r.TenantKeys))
	if r.Copy {
		say("This is a copy: the backup was not changed, and backup, webhooks and log forwarding are off. Delete it and its key when you are done.")
		return w.String()
	}
	if r.ReadOnly != "" {
		say("THE CLUSTER STARTS WITHOUT A BACKUP, because this one cannot be written to (%s). Run 'gatehouse backup enable' once it runs.", r.ReadOnly)
	}
	if r.OtherBackup != "" {
		say("The other backup, %s, was not taken over. To continue it, run 'gatehouse backup enable --second'.", r.OtherBackup)
	}
	say("Never start a former node again.")
	say("If people were erased after %s, they are back: repeat those erasures ('gatehouse subject erase').", cli.FormatTime(r.Erased))
	return w.String()
}

// describeLosses says what the backup should have had and lacked.
func describeLosses(say func(string, ...any), r *offline.RestoreResult) {
	if l := r.Loss; l != nil {
		until := ""
		if !l.Until.IsZero() {
			until = ", up to " + cli.FormatTime(l.Until) + ","
		}
		say("LOST: the backup had entries %d to %d%s that could not be restored: %s", l.From, l.To, until, l.Reason)
		if len(l.Erased) > 0 {
			say("The lost entries include requests to erase these subjects, who are back. Erase them again: %s", strings.Join(l.Erased, " "))
		}
	}
	if r.MissingPictures > 0 {
		say("LOST: the backup lacks %s of the restored records.", cli.Plural(r.MissingPictures, "picture"))
	}
	for _, name := range r.MissingPacks {
		say("LOST: the backup lacks the model pack %s. Start the node with --models and its file, or retire the pack if it is not active.", name)
	}
}
