package state

import (
	"cmp"
	"slices"
	"strconv"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Clearance is what screening holds against the approval of a person, in any of their sessions.
type Clearance struct {
	Sanctioned []Judged // true matches that forbid the approval
	Unaccepted []Judged // true matches that need enhanced due diligence and a second approver
	// OpenIn is a session with an alert that is not judged. It is empty if there is none.
	OpenIn  string
	Earlier []EarlierMatch // these need a second approver
	// Unconfirmed holds the false positives on exact sanctions hits that need a second approver.
	Unconfirmed []Judged

	doubted []Judged // the person's false positives on entries that are true matches of others
}

// IsClear reports whether nothing stands against an approval by the rules.
func (c *Clearance) IsClear() bool {
	return len(c.Sanctioned)+len(c.Unaccepted)+len(c.Unconfirmed) == 0 && c.OpenIn == "" &&
		!slices.ContainsFunc(c.Earlier, func(m EarlierMatch) bool { return !m.Settled })
}

// Clearance returns what stands against approving subject. sameAs is a subject that the approval would link it
// to, or empty. True matches of the delisted entries count only as earlier matches.
func (v *View) Clearance(tenant, subject, sameAs string, delisted []*command.EntryRef, aliases ...*command.EntryAlias) (*Clearance, error) {
	if !v.SupportsScreeningHistory() {
		return &Clearance{}, nil
	}
	return loadClearance(v, tenant, subject, sameAs, delisted, aliases...)
}

func loadClearance(r db.Scanner, tenant, subject, sameAs string, delisted []*command.EntryRef, aliases ...*command.EntryAlias) (*Clearance, error) {
	person := LinkedSubjects(r, tenant, subject)
	if sameAs != "" && !slices.Contains(person, sameAs) {
		person = append(person, LinkedSubjects(r, tenant, sameAs)...)
	}
	all, err := loadJudgements(r, tenant, person)
	if err != nil {
		return nil, err
	}
	c, unconfirmed := &Clearance{}, map[entryKey]bool{}
	for _, j := range all {
		if j.AcceptedIn == "" {
			unconfirmed[entryKey{j.List, j.Entry}] = true
		}
		switch {
		case !j.Same && j.Second && j.AcceptedIn == "":
			c.Unconfirmed = append(c.Unconfirmed, j)
		case !j.Same:
		case slices.ContainsFunc(delisted, func(e *command.EntryRef) bool { return e.GetList() == j.List && e.GetEntry() == j.Entry }):
			c.Earlier = append(c.Earlier, EarlierMatch{Judged: j, Settled: j.AcceptedIn != ""})
		case j.IsSanctioned():
			c.Sanctioned = append(c.Sanctioned, j)
		case j.AcceptedIn == "":
			c.Unaccepted = append(c.Unaccepted, j)
		}
	}
	history, err := loadScreeningHistory(r, tenant, person)
	if err != nil {
		return nil, err
	}
	open, err := openAlerts(r, tenant, all, history)
	if err != nil {
		return nil, err
	}
	for _, h := range open {
		c.OpenIn, unconfirmed[entryKey{h.List, h.Entry}] = cmp.Or(c.OpenIn, h.Session), true
	}
	others, err := matchesUnderAnyName(r, tenant, person, unconfirmed, aliases)
	if err != nil {
		return nil, err
	}
	c.Earlier, c.doubted = slices.Concat(c.Earlier, recategorisedMatches(all, history), others), contradictingJudgements(all, others)
	return c, nil
}

// screenCompletion records the alerts of a verification. Before version 7, a decision has no basis, and an approval by the
// rules is refused unless the person is clear; the proposer then tries again, and sends the session to review.
func (a *applier) screenCompletion(s *command.Session, p *command.Complete) error {
	if rule.IsLegacy(a, sinceScreeningHistory) {
		return nil
	}
	if p.Outcome == Approved && p.Basis == nil {
		c, err := loadClearance(a, a.Tenant, s.Subject, p.SameAs, p.Delisted)
		if err != nil {
			return err
		}
		if !c.IsClear() {
			return rule.Refuse(ScreenAgain)
		}
	}
	return a.recordAlerts(s.Subject, s.Id, p.Alerts)
}

// hasUnacceptedMatch reports whether a true match forbids restoring a person's approval without a reviewer.
func (a *applier) hasUnacceptedMatch(subject string) (bool, error) {
	if rule.IsLegacy(a, sinceScreeningHistory) {
		return false, nil
	}
	c, err := loadClearance(a, a.Tenant, subject, "", nil)
	return err == nil && len(c.Sanctioned)+len(c.Unaccepted) > 0, err
}

// ReasonMatchAccepted is the reason of every vote that accepts a true match. The other reasons would put on
// record that there is none.
const ReasonMatchAccepted = "match_accepted"

// acceptance holds the true matches that an approving vote would accept.
type acceptance struct {
	matches []Judged
	first   *command.Step // an earlier vote whose due diligence covers them all, or nil
	earlier bool          // there are earlier matches, or unconfirmed false positives
	doubted []Judged      // false positives that the approval confirms
	second  bool          // the standing demands two people
}

// needsTwo reports whether one person cannot give the approval.
func (ac acceptance) needsTwo() bool { return len(ac.matches) > 0 || ac.earlier || ac.second }

// awaitsSecond reports whether the vote after the given ones is only the first of two approvals.
func (ac acceptance) awaitsSecond(before []*command.Step) bool {
	return len(ac.matches) > 0 && ac.first == nil || (ac.earlier || ac.second) && !slices.ContainsFunc(before, IsFirstApproval)
}

// requireClearance refuses an approving vote for a person who is sanctioned or has an open alert, or who is a
// true match without recorded due diligence and the reason that says so.
func (a *applier) requireClearance(c *command.Case, p *command.DecideCase) (acceptance, error) {
	if rule.IsLegacy(a, sinceScreeningHistory) {
		return acceptance{}, nil
	}
	held, err := loadClearance(a, a.Tenant, c.Subject, p.SameAs, p.Delisted, p.Aliases...)
	switch {
	case err != nil:
		return acceptance{}, err
	case len(held.Sanctioned) > 0:
		return acceptance{}, rule.Refuse(Sanctioned)
	case held.OpenIn != "":
		return acceptance{}, rule.Refuse(OpenAlert)
	}
	// The applicant's judgement has not seen the customer's facts, so the link must not settle the customer's alert.
	if p.SameAs != "" && !rule.IsLegacy(a, sinceFindings) {
		if theirs, err := loadClearance(a, a.Tenant, p.SameAs, "", p.Delisted); err != nil || theirs.OpenIn != "" {
			return acceptance{}, cmp.Or(err, rule.Refuse(OpenAlert))
		}
	}
	out := acceptance{matches: held.Unaccepted, earlier: len(held.Earlier)+len(held.Unconfirmed) > 0, doubted: slices.Concat(held.doubted, held.Unconfirmed)}
	if len(out.matches) == 0 {
		return out, nil
	}
	for _, s := range Votes(c) {
		if len(s.Diligence) > 0 && !slices.ContainsFunc(out.matches, func(j Judged) bool { return j.Index > s.Index }) {
			out.first = s
		}
	}
	if out.first == nil && len(p.Diligence) == 0 {
		return acceptance{}, rule.Refuse(NeedsDiligence)
	}
	if p.Reason != ReasonMatchAccepted {
		return acceptance{}, rule.Refuse(MatchNotAccepted)
	}
	return out, nil
}

// settleAcceptance applies the deciding vote of a case to the person's true matches: an approval accepts them,
// and a rejection revokes what this case accepted earlier.
func (a *applier) settleAcceptance(c *command.Case, accepting acceptance, vote *command.Step, e *command.Event) error {
	if vote.Outcome == Rejected {
		return a.revokeAcceptance(c)
	}
	for _, j := range accepting.doubted {
		j.AcceptedIn = c.Session
		if err := a.Store(table.Judgements, j.key(a.Tenant), j.Judgement); err != nil {
			return err
		}
	}
	for _, j := range accepting.matches {
		a.followUpOnEndedAlert(c.Subject)
		rule.AddFact(e, "accepted_matches", strconv.Itoa(len(accepting.matches)))
		j.AcceptedIn = c.Session
		if err := a.Store(table.Judgements, j.key(a.Tenant), j.Judgement); err != nil {
			return err
		}
		if err := a.recordStep(c, j, RecordDiligence, accepting.first); err != nil {
			return err
		}
		if err := a.recordStep(c, j, RecordAccepted, vote); err != nil {
			return err
		}
	}
	return nil
}

// revokeAcceptance takes back what the approval of a case has accepted.
func (a *applier) revokeAcceptance(c *command.Case) error {
	if rule.IsLegacy(a, sinceScreeningHistory) {
		return nil
	}
	all, err := loadJudgements(a, a.Tenant, LinkedSubjects(a, a.Tenant, c.Subject))
	if err != nil {
		return err
	}
	for _, j := range all {
		if j.AcceptedIn != c.Session {
			continue
		}
		j.AcceptedIn = ""
		if err := a.Store(table.Judgements, j.key(a.Tenant), j.Judgement); err != nil {
			return err
		}
		if !j.Same {
			continue
		}
		if err := a.recordStep(c, j, RecordRevoked, &command.Step{By: a.Actor, AtNs: a.ProposedAtNs}); err != nil {
			return err
		}
		if err := a.holdForMatch(c, j.Category); err != nil {
			return err
		}
	}
	return nil
}

// recordStep adds to the history what a step of a case has done to a true match.
func (a *applier) recordStep(c *command.Case, j Judged, kind string, s *command.Step) error {
	r := j.record()
	r.Kind, r.Subject, r.Session, r.By, r.AtNs, r.Note = kind, c.Subject, c.Session, s.By, s.AtNs, s.Diligence
	return a.appendRecord(r)
}
