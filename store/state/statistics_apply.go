package state

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
	"gatehouse/store/state/tally"
)

// isValidBranch reports whether a credential may have this label. The empty one means none, to which nobody can be limited.
func isValidBranch(name string, limited bool) bool {
	return (name == "" && !limited) || (rule.IsValidName(name) && name[0] != '(')
}

func (a *applier) setBranch(p *command.SetBranch) error {
	c, err := db.Load[command.Client](a, table.Clients, table.Key(a.Tenant, p.Client))
	switch {
	case errors.Is(err, ErrNotFound):
		return rule.Refuse(NoClient)
	case err != nil:
		return err
	}
	old := proto.CloneOf(c)
	if !p.KeepsBranch || !hasSafeDefaults(a) {
		c.Branch = p.Branch
	}
	c.OwnBranch = *cmp.Or(p.OwnBranch, &c.OwnBranch)
	c.MinApiVersion = *cmp.Or(p.MinApiVersion, &c.MinApiVersion)
	if !isValidBranch(c.Branch, c.OwnBranch) {
		return rule.Refuse(Malformed)
	}
	if p.MayVouch != nil && hasSafeDefaults(a) {
		c.MayVouch = *p.MayVouch
	}
	if c.MayVouch && !old.MayVouch {
		if err := a.requireApproval(ProposedVouching, c.Id); err != nil {
			return err
		}
	}
	a.Answer.Id = c.Id
	withdrawsGrant := p.MayVouch != nil && !*p.MayVouch && a.dropOvertaken(ProposedVouching, c.Id)
	if proto.Equal(c, old) && !withdrawsGrant {
		a.Events = nil // no change, so no audit event
	}
	return a.Store(table.Clients, table.Key(c.Tenant, c.Id), c)
}

// activateVersion sets the active command version, and notes the time if that starts the statistics.
func (a *applier) activateVersion(version uint64) {
	if version >= tally.SinceStatistics && rule.IsLegacy(a, tally.SinceStatistics) && a.hasSessions() {
		a.Put(table.Meta, table.MetaStatisticsSince, []byte(table.Uint64Key(uint64(a.ProposedAtNs))))
	}
	if version >= sinceCustomerRecords && rule.IsLegacy(a, sinceCustomerRecords) && a.hasSessions() {
		a.Put(table.Meta, table.MetaReviewsSince, []byte(table.Uint64Key(uint64(a.ProposedAtNs))))
	}
	hadIndex := hasSafeDefaults(a)
	a.Put(table.Meta, table.MetaVersion, []byte(table.Uint64Key(version)))
	if !hadIndex && hasSafeDefaults(a) {
		a.indexWaiting()
	}
}

func (a *applier) hasSessions() (found bool) {
	a.Scan(table.Sessions, nil, nil, func(_, _ []byte) bool { found = true; return false })
	return found
}

// SeedStatistics counts tallies at the time ns as a command would, but outside the log. It is only for a
// test's own state, which needs more sessions than it could create through commands.
func (s *State) SeedStatistics(tenant, branch string, ns int64, tallies ...tally.Tally) error {
	return s.Update(func(w db.Writer) error {
		if err := w.Begin(); err != nil {
			return err
		}
		a := newApplier(db.Tx{Tables: w.Tables()}, &command.Command{ProposedAtNs: ns}, Entry{})
		tally.Count(&a.Context, &command.Session{Tenant: tenant, Branch: branch}, tallies...)
		if err := w.Flush(&a.Tx); err != nil {
			return w.Fail(err)
		}
		if w.AddPending(1) < maxPending {
			return nil
		}
		return w.Commit()
	})
}

// countStart counts a new session and fixes its branch, so that a later change of the label rewrites no history.
func (a *applier) countStart(s *command.Session) error {
	if rule.IsLegacy(a, tally.SinceStatistics) {
		return nil
	}
	c, err := db.Load[command.Client](a, table.Clients, table.Key(s.Tenant, a.Actor.GetId()))
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if s.Branch = c.GetBranch(); a.Actor.GetType() == "user" {
		u, err := db.LoadOptional[command.User](a, table.Users, table.Key(s.Tenant, a.Actor.Id))
		if err != nil {
			return err
		}
		s.Branch = cmp.Or(u.GetBranch(), tally.BranchStaff)
	}
	tally.Count(&a.Context, s, tally.Of(tally.CountStarted, "", 1))
	return nil
}

// sinceSingleRetakes is the version from which a picture that is refused on arrival does not count again when its session is returned.
const sinceSingleRetakes = 9

// countRetakes counts the reason for each picture that is requested again, and the session the first time. The caller saves the session.
func (a *applier) countRetakes(s *command.Session, reasonsBySlot map[string]string) {
	if rule.IsLegacy(a, tally.SinceStatistics) {
		return
	}
	if !s.Retaken {
		s.Retaken = true
		tally.Count(&a.Context, s, tally.Of(tally.CountRetaken, "", 1))
	}
	for _, slot := range slices.Sorted(maps.Keys(reasonsBySlot)) {
		if e := EvidenceIn(s, slot); e != nil && !rule.IsLegacy(a, sinceSingleRetakes) {
			if e.RetakeCounted && a.Type != command.Type_RETAKE_CASE { // a reviewer's request is a new one
				continue
			}
			e.RetakeCounted = true
		}
		reason, _, _ := strings.Cut(reasonsBySlot[slot], ":") // without the slot
		tally.Count(&a.Context, s, tally.Of(tally.CountRetakeReason, reason, 1))
	}
}

// logRetake records in the event of evidence that a picture is asked for again on its arrival, so that the log explains the figures.
func (a *applier) logRetake(arrived, asked *command.Evidence) {
	for _, e := range a.Events {
		if e.ObjectId == arrived.Id && !asked.RetakeCounted && !rule.IsLegacy(a, sinceSingleRetakes) {
			rule.AddFact(e, "retake", asked.Refused)
			rule.AddFact(e, "retake_slot", asked.Slot)
		}
	}
}

// countResult counts a decision of the rules. Only a session's first one that does not wait for a list is a verification.
func (a *applier) countResult(s *command.Session, p *command.Complete, isVerification bool) {
	if rule.IsLegacy(a, tally.SinceStatistics) {
		return
	}
	tallies := []tally.Tally{tally.Of(tally.CountComputeMS, "", p.Observed.GetComputeMs())}
	if !isVerification {
		tally.Count(&a.Context, s, tallies...)
		return
	}
	codes := func(c tally.Counter, all []string) {
		for _, code := range all {
			tallies = append(tallies, tally.Of(c, code, 1))
		}
	}
	outcome := tally.CountApproved
	switch p.Outcome {
	case InReview:
		outcome, s.InReviewNs = tally.CountReview, a.ProposedAtNs
		codes(tally.CountReviewReason, p.Reasons)
	case Rejected:
		outcome = tally.CountRejected
		codes(tally.CountRejectionReason, p.Reasons)
	}
	tallies = append(tallies, tally.Of(outcome, "", 1), tally.DurationTally(tally.CountTimeToResult, a.ProposedAtNs-s.SubmittedNs))
	if signals := p.Observed.GetFraudSignals(); len(signals) > 0 {
		tallies = append(tallies, tally.Of(tally.CountSuspected, "", 1))
		codes(tally.CountFraudSignal, signals)
	}
	if p.Observed.GetAttack() {
		tallies = append(tallies, tally.Of(tally.CountAttacks, "", 1))
	}
	if VerifiesPerson(s) { // the scores of other kinds are distributed differently, and would show as drift
		for score, bin := range p.Observed.GetScoreBins() { // count sorts them
			tallies = append(tallies, tally.ScoreTally(p.Pack, score, bin))
		}
	}
	tally.Count(&a.Context, s, append(tallies, kindTallies(s.Kind, p.Outcome)...)...)
}

// kindTallies counts the first decision on a session that does not verify a person.
func kindTallies(kind, outcome string) []tally.Tally {
	var approved uint64
	if outcome == Approved {
		approved = 1
	}
	switch kind {
	case KindReauthentication:
		return []tally.Tally{tally.Of(tally.CountReauthentications, "", 1), tally.Of(tally.CountReauthenticationsApproved, "", approved)}
	case KindDocument:
		return []tally.Tally{tally.Of(tally.CountDocumentChecks, "", 1), tally.Of(tally.CountDocumentChecksApproved, "", approved)}
	}
	return nil
}

// countFailure counts a session that ends without a decision. Only a FAIL or RETRY makes that an error of
// the appliance; otherwise the pictures were unusable.
func (a *applier) countFailure(s *command.Session) {
	reason, _, _ := strings.Cut(s.Failure, ":") // without the slot
	tallies := []tally.Tally{tally.Of(tally.CountFailed, "", 1), tally.Of(tally.CountFailureReason, reason, 1)}
	if a.Type != command.Type_RETURN {
		tallies = append(tallies, tally.Of(tally.CountErrors, "", 1))
	}
	tally.Count(&a.Context, s, tallies...)
}

// countDecision counts the end of a case. Only the first decision on a verification has a time and a
// deadline in the statistics: a reopened case must not count twice.
func (a *applier) countDecision(s *command.Session, c *command.Case, outcome string) {
	if s.InReviewNs == 0 {
		label := ""
		if !rule.IsLegacy(a, sinceCustomerRecords) {
			label = DecidedLate
			if !c.Late && a.MonotonicTime() < c.DueNs {
				label = DecidedInTime
			}
		}
		tally.Count(&a.Context, s, tally.Of(tally.CountOtherDecisions, label, 1))
		return
	}
	tallies := []tally.Tally{tally.DurationTally(tally.CountTimeToDecide, a.ProposedAtNs-s.InReviewNs)}
	if !c.Late && a.MonotonicTime() < c.DueNs {
		tallies = append(tallies, tally.Of(tally.CountDeadlinesMet, "", 1))
	}
	if outcome != Rejected {
		tallies = append(tallies, tally.Of(tally.CountReviewApproved, "", 1))
	} else {
		tallies = append(tallies, tally.Of(tally.CountReviewRejected, "", 1))
		if votes := Votes(c); len(votes) > 0 { // a case that follows another may have none
			tallies = append(tallies, tally.Of(tally.CountReviewerReason, votes[len(votes)-1].Reason, 1))
		}
	}
	s.InReviewNs = 0
	tally.Count(&a.Context, s, tallies...)
}

// countClaim counts the time for which a claim that now ends was held. A renewal ends the claim before it.
func (a *applier) countClaim(c *command.Case) {
	if rule.IsLegacy(a, tally.SinceStatistics) {
		return
	}
	s, err := db.Load[command.Session](a, table.Sessions, table.Key(c.Tenant, c.Session))
	if err != nil { // Check reports a case without its session; a statistic must not stop the command
		return
	}
	held := ClaimLease - time.Duration(max(0, c.LeaseNs-a.MonotonicTime()))
	tally.Count(&a.Context, s, tally.Of(tally.CountReviewMS, "", uint64(max(0, held.Milliseconds()))))
}
