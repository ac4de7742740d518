package backup

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

// StandbyCommands returns the subcommands of 'gatehouse standby'.
func StandbyCommands() []cli.Command {
	var o standbyOptions
	return []cli.Command{{
		Name: "standby init", Plain: true, Args: "--from DIR --keys-from DIR --data DIR", Summary: "create a standby from a backup",
		Manual: `
Restores the newest state of a backup into the new or empty directory --data, without
taking the backup over. 'gatehouse standby' then keeps it up to date. The standby must be
able to read both folders, and to write its status and the fence to them.

The command asks for the recovery secret once. The standby needs it for each new key
copy, and stores it encrypted, behind its own key file (--seal-file). Protect the
standby as you protect a node and the safe together. With --hsm-library, --hsm-token
and --hsm-pin-file, it gets an HSM slot and no key file; start it with the same flags.

If the backup has moved, or its secret or credentials have changed, stop the standby and
run the command again on the same directory. It then keeps its data.

Exit codes: 0 done; 1 refused, nothing was changed; 2 wrong usage; 12 the directory is not
empty or cannot be used; 13 the backup needs a newer release.

Example:
  gatehouse standby init --from /mnt/backup --keys-from /mnt/keys --data /var/lib/gatehouse`,
		Flags: func(fs *flag.FlagSet) {
			o.access.defineSource(fs, &o.restore.Source)
			fs.StringVar(&o.restore.Data, "data", "", "the standby's `DIR`")
			fs.StringVar(&o.restore.SealFile, "seal-file", "", "`FILE` for the new key (default: DIR.seal)")
			cli.DefineHSMSlot(fs, &o.restore.HSM)
			fs.StringVar(&o.nodeName, "node-name", "", "`NAME` under which the cluster shows the standby (default: the host's name)")
		},
		Requires: "--data DIR", Run: o.runInit,
	}, {
		Name: "standby status", Plain: true, Args: "--data DIR", Summary: "show a standby's lag, and whether it can be promoted",
		Manual: `
Asks the standby that runs on this server. Its condition is one of:

  following  it has all that the backup has, and a cluster writes the backup
  silent     it has all that the backup has, but nothing is added any more
  behind     it is starting, or cannot read all of the backup

The lag is the time since the standby last had all that a running cluster had backed up.
It stays low while the cluster is idle, and grows when the cluster or its backup stops.
After a promotion, the command prints the promotion's result again, until that node
is replaced in turn.

Exit codes: 0 following, without a problem; 1 anything else; 5 the standby is not running.

Example:
  gatehouse standby status --data /var/lib/gatehouse`,
		Flags:    func(fs *flag.FlagSet) { defineStandbyDir(fs, &o.standby) },
		Requires: "--data DIR", Run: o.runStatus,
	}, standbyApproveCommand(), standbyPromoteCommand(), standbyLostCommand(), {
		Name: "standby remove", Online: true, Args: "STANDBY", Summary: "tell the cluster that a standby is gone for good",
		Manual: `
Ends the alarm about a standby that was given up. 'gatehouse backup status' shows its ID.
Stop the standby a minute before, and destroy its directory and key file: they hold
personal data and the recovery secret. Erasure certificates then name it as a removed
disk, and no longer wait for it. If it is started again, it is added again.

Role: platform_admin.

Example:
  gatehouse standby remove nod_01jb3k7x2m9q4r8t6v0w5y1z3c`,
		Run: cli.MethodOnArg((*client.Client).RemoveStandby, describeRemovedStandby),
	}}
}

type standbyOptions struct {
	restore  offline.RestoreOptions
	access   backupAccessFlags
	nodeName string
	standby  offline.StandbyControl
}

func (o *standbyOptions) runInit(ctx context.Context, c *cli.Call, _ []string) error {
	if err := cli.CheckHSM(o.restore.HSM); err != nil {
		return err
	}
	if err := o.access.prepareSource(ctx, c, &o.restore.Source); err != nil {
		return err
	}
	if o.nodeName == "" && !datadir.IsStandby(o.restore.Data) {
		host, _ := os.Hostname() // without a name, the cluster shows the ID
		o.nodeName = host[:min(len(host), state.MaxStandbyName)]
	}
	done, err := offline.InitStandby(ctx, o.restore, o.nodeName, time.Now())
	if err != nil {
		return c.FailWithNodeCode(err)
	}
	if !done.Approvers {
		c.Warn(noApprovers)
	}
	cli.Show(c, done, func(done *offline.StandbyInitResult) string {
		return describeStandbyInit(done, cli.FormatHSMArgs(o.restore.HSM.Config)) + describeTenantKeys(done.TenantKeys)
	})
	return nil
}

func (o *standbyOptions) runStatus(ctx context.Context, c *cli.Call, _ []string) error {
	s, err := o.standby.Status(ctx)
	if showIfPromoted(c, o.standby.Data, err) {
		return nil
	} else if err != nil {
		return failStandby(c, err)
	}
	if s.Condition != offline.Following || s.Problem != "" || !s.Approvers {
		c.Exit = cli.ExitFailure
	}
	cli.Show(c, s, describeStandby)
	return nil
}

func describeRemovedStandby(*api.Backup) string {
	return "The standby was removed. Destroy its directory and its key file.\n"
}

// noApprovers is the advice if nobody could promote a standby.
const noApprovers = "no two API keys of platform administrators count as two people: create one for each person ('gatehouse client create'); " +
	"a key counts apart from its creator's after the cooling-off period of a day"

func describeStandbyInit(r *offline.StandbyInitResult, hsmArgs string) string {
	text := fmt.Sprintf("The standby %s has its new backup and secret.\n", r.ID)
	if !r.Updated {
		text = fmt.Sprintf("The standby %s has the cluster %s up to %s (entry %d).\n", r.ID, r.Cluster, cli.FormatTime(r.Until), r.Index)
	}
	if r.SealFile != "" {
		text += fmt.Sprintf("The key that unseals it is in %s.\n", r.SealFile)
	}
	return text + fmt.Sprintf("Start it: gatehouse standby --data %s%s\n", r.Data, hsmArgs)
}

// defineStandbyDir defines --data for a command that talks to a running standby.
func defineStandbyDir(fs *flag.FlagSet, s *offline.StandbyControl) {
	fs.StringVar(&s.Data, "data", "", "the running standby's `DIR`")
}

// failStandby gives the errors of a standby the exit codes that a node's would have.
func failStandby(c *cli.Call, err error) error {
	switch {
	case errors.Is(err, offline.ErrNotApproved):
		return c.FailWithCode(err, cli.ExitDenied)
	case errors.Is(err, offline.ErrStandbyStopped):
		return c.FailWithCode(err, cli.ExitUnavailable)
	}
	return err
}

// showIfPromoted prints the result of the promotion if the standby is gone because it has become a node,
// unless that node has been fenced since.
func showIfPromoted(c *cli.Call, dir string, err error) bool {
	done, unread := offline.ReadPromotion(dir)
	if !errors.Is(err, offline.ErrStandbyStopped) || unread != nil || datadir.IsStandby(dir) {
		return false
	}
	if fence, _ := offline.ReadFence(dir); fence != nil { // err says so
		return false
	}
	cli.Show(c, done, describePromotion)
	return true
}

func describeStandby(s *offline.StandbyStatus) string {
	var w cli.Text
	w.Field("standby", strings.TrimSpace(s.ID+" "+s.Name))
	w.Fieldf("cluster", "%s, epoch %d", s.Cluster, s.Branch)
	w.Field("data", s.Target)
	w.Field("keys", s.Keys)
	w.Fieldf("condition", "%s, %.0f s behind", s.Condition, s.LagSeconds)
	w.Fieldf("log", "up to %s (entry %d)", cli.FormatTime(s.Until), s.Index)
	pictures := "not counted yet"
	if s.PicturesCounted {
		pictures = fmt.Sprintf("%d missing", s.PicturesMissing)
	}
	w.Field("pictures", pictures)
	w.Field("promotion", describePromotable(s))
	writeApprovals(&w, s.Approvals)
	w.NonEmpty("problem", s.Problem)
	return w.String()
}

func describePromotable(s *offline.StandbyStatus) string {
	const possible = "two platform administrators can promote it"
	switch {
	case s.Blocker != "":
		return "IMPOSSIBLE: " + s.Blocker
	case !s.Approvers:
		return "IMPOSSIBLE: " + noApprovers
	case s.PicturesLost > 0 || s.NeedsCopy:
		return possible + ", but only with --accept-loss"
	case s.Condition == offline.Behind:
		return possible + " once it has caught up, or with --accept-loss or --without-backup"
	}
	return possible
}

// describeStandbys adds the standbys to the status of a backup.
func describeStandbys(w *cli.Text, b *api.Backup) {
	for _, s := range cli.ValueOr(b.Standbys, nil) {
		text := strings.TrimSpace(s.Id + " " + s.Name)
		if s.LagSeconds != nil {
			text += fmt.Sprintf(", %.0f s behind, %s missing", *s.LagSeconds, cli.Plural(cli.ValueOr(s.PicturesMissing, 0), "picture"))
		}
		if s.Error != nil {
			text += ": " + *s.Error
		}
		w.Field("standby", text)
	}
}
