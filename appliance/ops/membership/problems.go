package membership

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	alarm "gatehouse/cluster/watch"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

// Problem is one entry of the list that all status commands and pages show.
type Problem = api.HealthProblem

// These kinds of problem are no alarms, and other checks refer to them.
const (
	NoMajority      = "no_majority"
	NoLeader        = "no_leader"
	NoCommit        = "no_commit"
	NodeDown        = "node_down"
	NodeRejected    = "node_rejected"
	NodeSealed      = "node_sealed"
	NodeJoining     = "node_joining"
	NodeLeaving     = "node_leaving"
	PicturesCopying = "pictures_copying"
	TwoVoters       = "two_voters"
	NotFinalised    = "not_finalised"
	HSMBypassed     = "hsm_bypassed"
)

// warnExpiry is the remaining lifetime at which an unrenewed certificate becomes a problem.
const warnExpiry = 7 * 24 * time.Hour

// IsOutage reports whether a problem means that nothing can be written.
func IsOutage(p Problem) bool {
	return p.Kind == NoMajority || p.Kind == NoLeader || p.Kind == NoCommit || p.Kind == string(alarm.RolledBack)
}

// NewProblem returns a problem of some nodes or, without any, of the cluster. It puts their names in place of NODE: in
// the fix only if there is one, because a command takes no more.
func NewProblem(kind, runbook, cause, fix string, nodes ...string) Problem {
	if len(nodes) == 1 {
		fix = strings.ReplaceAll(fix, "NODE", nodes[0])
	}
	if len(nodes) > 0 {
		cause = strings.Replace(cause, "NODE", strings.Join(nodes, ", "), 1)
	}
	return Problem{Kind: kind, Nodes: append([]string{}, nodes...), Cause: cause, Fix: fix, Runbook: runbook}
}

// Problems returns what needs an operator, the most urgent first. commitErr is why a trial write has failed, if it has.
func (o *Overview) Problems(commitErr error) []Problem {
	var all []Problem
	isOutage := !o.Quorum || commitErr != nil || o.exclusion != nil
	if isOutage {
		all = append(all, o.outageProblem(commitErr))
	}
	var silent, rejected []string // the voters that cause an outage
	for i := range o.Members {
		m := &o.Members[i]
		switch {
		case m.Up, isOutage && o.exclusion != nil:
		case isOutage && m.Votes() && (all[0].Kind == NoMajority || m.Node == o.Leader): // the cause of the outage
			p := o.absenceProblem(m, false)
			all[0].Nodes = append(all[0].Nodes, m.Label())
			all[0].Cause += " " + p.Cause
			if m.Rejected {
				rejected = append(rejected, m.Label())
			} else {
				silent = append(silent, m.Label())
			}
		default:
			all = append(all, o.absenceProblem(m, !isOutage))
		}
	}
	if rejected != nil {
		all[0].Fix = rejectedProblem(rejected...).Fix + " " + all[0].Fix
	}
	if silent != nil {
		all[0].Fix = restartAdvice(silent...) + " " + all[0].Fix
	}
	if sealed := o.names(func(m *MemberStatus) bool { return m.Up && m.Report.Sealed }); sealed != nil {
		all = append(all, NewProblem(NodeSealed, "docs/runbook.md#a-node-is-sealed", "NODE cannot read any data while sealed.",
			"Run 'gatehouse unseal' there, with --file, --hsm, --passphrase-file FILE or --share-file FILE.", sealed...))
	}
	return slices.Concat(all, o.migrationProblems(), o.alarmProblems(isOutage), o.setupProblems(), o.settingProblems(), o.voteProblems(),
		o.pictureProblems())
}

// outageProblem says why nothing can be written.
func (o *Overview) outageProblem(commitErr error) Problem {
	const noMajority, noCommit = "docs/runbook.md#no-majority", "docs/runbook.md#no-write-commits"
	voters, up := o.CountVoters()
	withheld := len(o.names(func(m *MemberStatus) bool {
		return m.Votes() && m.Up && slices.Contains(m.Report.Alarms, alarm.VoteWithheld)
	}))
	switch {
	case o.exclusion != nil:
		return NewProblem(NoMajority, "docs/runbook.md#a-certificate-has-expired",
			"Nothing can be written here, because "+o.exclusion.Detail+".", "First "+o.exclusion.Next+".")
	case o.Quorum:
		return NewProblem(NoCommit, noCommit, fmt.Sprintf("A majority answers, but no write commits (%v).", commitErr),
			"If this lasts a minute, read the leader's log, and run 'systemctl restart gatehouse' there.")
	case up == voters, up-withheld > voters/2:
		return NewProblem(NoLeader, noCommit, "Nothing can be written while the leader is changing.",
			"Try again shortly. If this lasts a minute, 'journalctl -u gatehouse' has the cause.")
	}
	why := "which is not a majority"
	if up > voters/2 {
		why = fmt.Sprintf("but %d of them cannot vote yet", withheld)
	}
	return NewProblem(NoMajority, noMajority, fmt.Sprintf("%d of %d voters answer, %s: nothing can be written.", up, voters, why),
		"If a majority of the disks is lost for good, see 'gatehouse help data recover'.")
}

// absenceProblem describes a member that does not answer. Giving it up takes a write.
func (o *Overview) absenceProblem(m *MemberStatus, canWrite bool) Problem {
	if m.Rejected {
		return rejectedProblem(m.Label())
	}
	cause, giveUp := "NODE does not answer.", "'gatehouse cluster replace NODE'."
	if m.NoVote {
		cause = "The inference node NODE does not answer. The others take its verifications, but an erasure cannot reach its disk."
		giveUp = "'gatehouse cluster remove NODE' and wipe its disk."
	}
	if o.Rotation != nil && slices.ContainsFunc(o.Rotation.Waits, func(w RotationBlocker) bool { return w.Node == m.Node }) {
		cause += " The rotation of the cluster's authority waits for it."
	}
	fix := restartAdvice(m.Label())
	if canWrite {
		fix += " If it will not come back, run " + giveUp
	}
	return NewProblem(NodeDown, "docs/runbook.md#one-node-is-down", cause, fix, m.Label())
}

func restartAdvice(nodes ...string) string {
	return "Check the network to " + strings.Join(nodes, " and ") + ", or run 'systemctl restart gatehouse' there."
}

func rejectedProblem(nodes ...string) Problem {
	return NewProblem(NodeRejected, "docs/runbook.md#a-certificate-has-expired",
		"NODE is running, but its peer certificate or this node's is rejected.",
		"An expired one is renewed within seconds. If this lasts, compare the clocks ('chronyc tracking'); if they are right, the node has missed "+
			"a rotation of the CA: run 'gatehouse cluster replace NODE'.", nodes...)
}

// setupProblems returns what is wrong with the members' certificates, seals and releases.
func (o *Overview) setupProblems() (all []Problem) {
	add := func(kind, runbook, cause, fix string, has func(*MemberStatus) bool) {
		if nodes := o.names(has); nodes != nil {
			all = append(all, NewProblem(kind, runbook, cause, fix, nodes...))
		}
	}
	add("peer_certificate_expiring", "docs/runbook.md#a-certificate-has-expired",
		"The peer certificate of NODE expires within a week, and has not been renewed.",
		"See the log there, or stop the node and run 'gatehouse cluster renew --data DIR'.",
		func(m *MemberStatus) bool { return !m.Expiry.IsZero() && m.Expiry.Sub(m.Seen) < warnExpiry })
	hasHSM := slices.ContainsFunc(o.Members, func(m MemberStatus) bool { return m.Report.Setup.Has(keys.HSM) })
	add(HSMBypassed, "docs/operations/keys.md#use-an-hsm",
		"A key file unseals NODE, so the HSM protects nothing.", "Run 'gatehouse seal policy --require-hsm'.",
		func(m *MemberStatus) bool { return hasHSM && m.Report.Setup.Has(keys.File) })
	add("earlier_release", "docs/operations/upgrade.md",
		"An earlier release runs on NODE, so the upgrade cannot be finalised.", "Run 'gatehouse upgrade apply' there.",
		func(m *MemberStatus) bool { return m.Commands < command.Version })
	if uint64(o.Newest) > o.Active && len(o.migrationProblems()) == 0 {
		all = append(all, NewProblem(NotFinalised, "docs/operations/upgrade.md",
			fmt.Sprintf("The upgrade is not finalised: all members support version %d, but %d is active.", o.Newest, o.Active),
			"Once you are sure that you will not go back to the earlier release, run 'gatehouse cluster finalise --preview FILE'."))
	}
	return all
}

// voteProblems returns the members that wait for a vote, or the lack of a third voter.
func (o *Overview) voteProblems() (all []Problem) {
	const (
		runbook = "docs/runbook.md#a-join-fails"
		wait    = "Wait with 'gatehouse cluster status --watch 2s --until-steady'."
		invite  = "Add a node: run 'gatehouse cluster invite'."
	)
	for _, m := range o.Members {
		if !m.Votes() && m.Replaces != "" {
			when := "in about ten seconds"
			if !m.Up || m.Report.Applied == 0 || m.Lag > maxCaughtUpLag {
				when = "ten seconds after it has received the state"
			}
			all = append(all, NewProblem(NodeJoining, runbook, "NODE has joined. It replaces "+m.Replaces+" "+when+".", wait, m.Label()))
		}
	}
	voters, _ := o.CountVoters()
	joining := o.names(func(m *MemberStatus) bool { return m.Role == "joining" && m.Replaces == "" && !o.isReplaced(m) })
	switch {
	case voters%2 == 1 && len(joining)%2 == 1:
		all = append(all, NewProblem(NodeJoining, runbook, "A node keeps a copy of everything, but has no vote until another node joins.", invite))
	case joining != nil:
		cause := fmt.Sprintf("NODE will get a vote after catching up and being steady for %v.", stablePolls*pollInterval)
		all = append(all, NewProblem(NodeJoining, runbook, cause, wait, joining...))
	case voters == 2:
		all = append(all, NewProblem(TwoVoters, runbook, "Only two nodes vote: if one is away, nothing can be written.", invite))
	}
	return all
}
