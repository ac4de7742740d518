package backup

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/backup"
	"gatehouse/store/state"
)

func standbyApproveCommand() cli.Command {
	var o standbyApproveOptions
	return cli.Command{
		Name: "standby approve", Plain: true, Args: "--data DIR --old-site stopped|isolated", Summary: "consent to promoting the standby",
		Manual: `
Records your consent to a promotion, on the standby's server. A promotion needs it from
two platform administrators, each with their own API key. The standby checks the keys
against its copy of the cluster's clients, so revoked keys do not work, and applies the
four-eyes rule. An approval lasts ` + state.ProposedStandbyPromotion.Deadline() + `, or until the standby restarts.

With --old-site you confirm what you have checked yourself:

  stopped   none of the old site's nodes runs. The standby checks this too
  isolated  its nodes may run, but no client or user can reach them

The command asks for the API key, unless you give --key-file or --profile.

Exit codes: 0 recorded; 2 wrong usage; 4 the key may not approve; 5 the standby is not
running.

Example:
  gatehouse standby approve --data /var/lib/gatehouse --old-site stopped`,
		Flags: func(fs *flag.FlagSet) {
			defineStandbyDir(fs, &o.standby)
			fs.StringVar(&o.oldSite, "old-site", "", "confirm the `CONDITION` of the old site: stopped or isolated")
			fs.StringVar(&o.keyFile, "key-file", "-", "read your API key from this `FILE` (- is stdin)")
			fs.StringVar(&o.profile, "profile", "", "take your API key from this profile `FILE`")
		},
		Requires: "--data DIR", Run: o.run,
	}
}

type standbyApproveOptions struct {
	standby                   offline.StandbyControl
	oldSite, keyFile, profile string
}

func (o *standbyApproveOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if o.oldSite != backup.OldSiteStopped && o.oldSite != backup.OldSiteIsolated {
		return cli.Usagef("requires --old-site stopped or --old-site isolated")
	}
	key, err := readApproverKey(ctx, c, o.profile, o.keyFile)
	if err != nil {
		return err
	}
	s, err := o.standby.Approve(ctx, key, o.oldSite)
	if err != nil {
		return failStandby(c, err)
	}
	cli.Show(c, s, func(s *offline.StandbyStatus) string {
		var w cli.Text
		writeApprovals(&w, s.Approvals)
		return w.String() + describeNextStep(s, o.standby.Data)
	})
	return nil
}

// describeNextStep says what has to follow an approval.
func describeNextStep(s *offline.StandbyStatus, dir string) string {
	switch {
	case s.Blocker != "":
		return "The standby cannot be promoted yet: " + s.Blocker + ".\n"
	case len(s.Approvals) < 2:
		return "A second platform administrator must approve too.\n"
	case s.NotApproved != "":
		return "The promotion is still " + s.NotApproved + ".\n"
	}
	return fmt.Sprintf("Next: gatehouse standby promote --data %s\n", dir)
}

func readApproverKey(ctx context.Context, c *cli.Call, profile, keyFile string) (string, error) {
	if profile != "" {
		p, err := (&cli.NodeFlags{Profile: profile}).LoadProfile()
		return p.Key, err
	}
	key, err := cli.ReadSecret(ctx, c, keyFile, "API key", false)
	return strings.TrimSpace(key), err
}

func writeApprovals(w *cli.Text, all []offline.PendingApproval) {
	for _, a := range all {
		w.Fieldf("approved", "by %s (%s): the old site is %s; until %s", a.Name, a.Client, a.OldSite, cli.FormatTime(a.Expires))
	}
}

func standbyPromoteCommand() cli.Command {
	var o standbyPromoteOptions
	return cli.Command{
		Name: "standby promote", Plain: true, Args: "--data DIR", Summary: "make the standby the cluster",
		Manual: `
Turns the running standby into a one-node cluster, once two people have approved it
('gatehouse standby approve'). The standby reads the rest of the backup, leaves a signed
fence in it, takes it over, and goes on as a node. Each node of the old site that sees
the fence stops for good. The command prints from which time on changes are lost.

The backup must not have changed for 60 seconds, so the command may wait that long. It
is refused while the old site still writes, unless both people have confirmed that the
site is isolated.

If the backup is lost too, --without-backup promotes the standby from what it holds. No
fence stops the old site then, and the new cluster starts without a backup. If pieces of
the backup are damaged or missing, --accept-loss promotes it from the last good one. It
is needed too if pictures are damaged or missing, other than those of the last minute.

If the promotion is interrupted, start the standby again. It either completes the
promotion, or needs the approvals and this command again.

Exit codes: 0 promoted; 1 refused; 2 wrong usage; 4 not approved by two people; 5 the
standby is not running.

Example:
  gatehouse standby promote --data /var/lib/gatehouse`,
		Flags: func(fs *flag.FlagSet) {
			defineStandbyDir(fs, &o.standby)
			fs.BoolVar(&o.promotion.AcceptLoss, "accept-loss", false, "promote although the standby cannot read all of the backup")
			fs.BoolVar(&o.promotion.WithoutBackup, "without-backup", false, "promote although the backup is lost, so that no fence can be left")
		},
		Requires: "--data DIR", Run: o.run,
	}
}

type standbyPromoteOptions struct {
	standby   offline.StandbyControl
	promotion offline.PromoteOptions
}

func (o *standbyPromoteOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	waiting := time.AfterFunc(2*time.Second, func() {
		fmt.Fprintln(c.Err, "reading the rest of the backup, and watching it for the old site; this can take a minute ...")
	})
	done, err := o.standby.Promote(ctx, o.promotion)
	if waiting.Stop(); showIfPromoted(c, o.standby.Data, err) {
		return nil
	} else if err != nil {
		return failStandby(c, err)
	}
	cli.Show(c, done, describePromotion)
	return nil
}

func describePromotion(r *offline.PromotionResult) string {
	var w cli.Text
	say := func(format string, a ...any) { w.Printf(format+"\n", a...) }
	say("The standby was promoted: it is the node %s of the cluster %s, in epoch %d.", r.Node, r.Cluster, r.Epoch)
	say("It has taken over that ID from a node of the old site. Erasure certificates list that node's old disk for wiping, never this one.")
	say("LOST: whatever the old site accepted after %s (entry %d).", cli.FormatTime(r.Until), r.Index)
	if !r.LastHeartbeat.IsZero() {
		say("The old site's last sign of life was seen at %s.", cli.FormatTime(r.LastHeartbeat))
	}
	describeLosses(say, &r.RestoreResult)
	if r.HSMProblem != "" {
		say("THE HSM NEEDS ATTENTION: %s.", cli.OneLine(r.HSMProblem))
	}
	if r.Fenced {
		say("A fence is in the backup. Each old node that sees it stops for good; 'gatehouse standby lost' there lists the lost work.")
	} else {
		say("NO FENCE WAS LEFT: never start an old node again. 'gatehouse standby lost --after %d' on a stopped one lists the lost work.", r.Index)
	}
	if r.ReadOnly != "" {
		say("THE CLUSTER STARTS WITHOUT A BACKUP (%s). Run 'gatehouse backup enable' with new folders.", cli.OneLine(r.ReadOnly))
	}
	switch {
	case r.Pictures > 0 && r.ReadOnly != "":
		say("LOST, unless the backup comes back: %s that the standby had not fetched.", cli.Plural(r.Pictures, "picture"))
	case r.Pictures > 0:
		say("The node fetches %s from the backup, requested ones first.", cli.Plural(r.Pictures, "more picture"))
	}
	if r.Tiered > 0 {
		say("Only the storage tier and the backup have %s. 'gatehouse tier status' shows whether this site reaches the tier.",
			cli.Plural(r.Tiered, "older picture"))
	}
	if r.OtherBackup != "" {
		say("The other backup, %s, was not taken over. To continue it, run 'gatehouse backup enable --second'.", r.OtherBackup)
	}
	say("Next: send clients here, repeat the holds, revocations and erasures after that time, and add nodes ('gatehouse cluster invite').")
	return w.String()
}
