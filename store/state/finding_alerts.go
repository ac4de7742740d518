package state

import (
	"bytes"
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Alert is a list entry that stands against a person: nobody has judged it, or it is a true match that was not accepted.
type Alert struct {
	List, Entry string
	Match       Judged   // its Judgement is nil unless it is a true match
	Sessions    []string // in which it came up
	OpenIn      []string // those of them in which it waits for a judgement
	SinceNs     int64
	// OfStranger means that it came up only for somebody else who used the person's reference.
	OfStranger bool
}

// IsAbout reports whether an alert is attached to the face and the documents of one of the person's sessions.
func (a *Alert) IsAbout(s *command.Session) bool {
	return slices.Contains(a.Sessions, s.Id) || IsOnFile(s) && !a.OfStranger
}

// Alerts is what screening has found about a person.
type Alerts struct {
	Standing []*Alert
	LatestNs int64 // of the person's newest alert or true match, whether or not it stands; a stranger's does not count
}

// hasMatchAbout reports whether a true match stands that is attached to a session.
func (all Alerts) hasMatchAbout(s *command.Session) bool {
	return slices.ContainsFunc(all.Standing, func(a *Alert) bool { return a.Match.GetSame() && a.IsAbout(s) })
}

// AreOfStrangers reports whether there are alerts, and none of them is the customer's own.
func (all Alerts) AreOfStrangers() bool {
	return len(all.Standing) > 0 && !slices.ContainsFunc(all.Standing, func(a *Alert) bool { return !a.OfStranger })
}

// Alerts returns the alerts of a person, under all of their subjects.
func (v *View) Alerts(tenant, subject string) (Alerts, error) { return loadAlerts(v, tenant, subject) }

func loadAlerts(r db.Scanner, tenant, subject string) (all Alerts, err error) {
	person := LinkedSubjects(r, tenant, subject)
	judged, err1 := loadJudgements(r, tenant, person)
	history, err2 := loadScreeningHistory(r, tenant, person)
	open, err3 := openAlerts(r, tenant, judged, history)
	if err := errors.Join(err1, err2, err3); err != nil {
		return all, err
	}
	byEntry := map[entryKey]*Alert{}
	on := func(list, entry string) *Alert {
		k := entryKey{list, entry}
		if byEntry[k] == nil {
			byEntry[k] = &Alert{List: list, Entry: entry}
			all.Standing = append(all.Standing, byEntry[k])
		}
		return byEntry[k]
	}
	for _, h := range open {
		a := on(h.List, h.Entry)
		a.OpenIn, a.SinceNs = append(a.OpenIn, h.Session), h.AtNs
	}
	for _, j := range judged {
		if j.Same && j.AcceptedIn == "" {
			a := on(j.List, j.Entry)
			a.Match, a.SinceNs = j, j.AtNs
		}
	}
	for _, h := range history {
		a := byEntry[entryKey{h.List, h.Entry}]
		if !isAlertRecord(h) && h.Kind != RecordTrueMatch {
			continue
		}
		s, err := db.LoadOptional[command.Session](r, table.Sessions, table.Key(tenant, h.Session))
		if err != nil {
			return all, err
		}
		isStranger, err := hasVictim(r, s)
		if err != nil {
			return all, err
		}
		if !isStranger {
			all.LatestNs = max(all.LatestNs, h.AtNs)
		}
		// A true match may have been judged in another case than the one that has raised it.
		if a != nil && (slices.Contains(open, h) || a.Match.GetSame() && (isAlertRecord(h) || len(a.Sessions) == 0)) {
			a.OfStranger = isStranger && (a.OfStranger || len(a.Sessions) == 0)
			a.Sessions = append(a.Sessions, h.Session)
		}
	}
	return all, nil
}

// hasVictim reports whether s, which may be nil, is a stranger's session under a customer's reference. Version 8 knows that only of
// a customer with a face on file.
func hasVictim(r db.Scanner, s *command.Session) (bool, error) {
	if !hasCustomerCases(r) {
		if !IsStranger(s) {
			return false, nil
		}
		return hasFaceOnFile(r, s)
	}
	if !IsStranger(s) && (!s.GetMarks().GetOtherIdentity() || IsOnFile(s)) {
		return false, nil
	}

	onFile, err := loadCaseRows(r, s.Tenant, s.Subject, func(row caseRow) bool { return IsOnFile(row.session) })
	wasCompared := slices.ContainsFunc(onFile, func(row caseRow) bool { return GivesFace(row.session) || !IsMonitoring(row.session) })
	return len(onFile) > 0 && (IsStranger(s) || !wasCompared), err
}

func hasFaceOnFile(r db.Scanner, s *command.Session) (bool, error) {
	for _, id := range SessionsOfPerson(r, s.Tenant, s.Subject) {
		o, err := db.LoadOptional[command.Session](r, table.Sessions, table.Key(s.Tenant, id))
		if err != nil || o != nil && IsOnFile(o) && GivesFace(o) {
			return err == nil, err
		}
	}
	return false, nil
}

func isAlertRecord(h *command.ScreeningRecord) bool {
	return h.Kind == RecordAlert || h.Kind == RecordMonitoringAlert
}

// openAlerts returns the alerts of a history that wait for a judgement. Before version 7, a rejection ends them.
func openAlerts(r db.Reader, tenant string, judged []Judged, history []*command.ScreeningRecord) (open []*command.ScreeningRecord, err error) {
	current := currentAlerts(r, history)
	for _, h := range history {
		// A later judgement settles an alert too: a case shows only the newest form of an entry.
		j := prevailing(judged, h.List, h.Entry)
		covers := bytes.Equal(j.GetSum(), h.Sum) && (j.GetSame() || !h.Beyond)
		if current[alertKey{h.Session, h.List, h.Entry}] != h || covers || j.GetIndex() > h.Index || isConfirmedSince(r, h, history) {
			continue
		}
		s, err := db.LoadOptional[command.Session](r, table.Sessions, table.Key(tenant, h.Session)) // a load test's session may be gone
		if err != nil {
			return nil, err
		}
		if s != nil && (HasUndecidedCase(s) || (s.State == Rejected && !rule.IsLegacy(r, sinceFindings))) {
			open = append(open, h)
		}
	}
	return open, nil
}

// sinceSettlingConfirmations is the version from which confirming a true match settles the alerts before it.
const sinceSettlingConfirmations = 8

// isConfirmedSince reports whether the entry of an alert was judged a true match after it. That keeps the judgement's index if
// the entry has returned to the form that was judged before.
func isConfirmedSince(r db.Reader, alert *command.ScreeningRecord, history []*command.ScreeningRecord) bool {
	return !rule.IsLegacy(r, sinceSettlingConfirmations) && slices.ContainsFunc(history, func(h *command.ScreeningRecord) bool {
		return h.Kind == RecordTrueMatch && h.List == alert.List && h.Entry == alert.Entry && h.Index > alert.Index
	})
}

// isOpenIn reports whether a session has an alert on an entry that waits for a judgement.
func (a *applier) isOpenIn(s *command.Session, list, entry string) (bool, error) {
	alerts, err := loadAlerts(a, s.Tenant, s.Subject)
	return slices.ContainsFunc(alerts.Standing, func(o *Alert) bool { return o.List == list && o.Entry == entry && slices.Contains(o.OpenIn, s.Id) }), err
}

// isAboutStranger reports whether a case and all alerts under its reference concern somebody else than the customer.
func (a *applier) isAboutStranger(c *command.Case) (bool, error) {
	if rule.IsLegacy(a, sinceFindings) {
		return false, nil
	}
	s, err1 := db.LoadOptional[command.Session](a, table.Sessions, table.Key(c.Tenant, c.Session))
	alerts, err2 := loadAlerts(a, c.Tenant, c.Subject)
	isStranger, err3 := hasVictim(a, s)
	return (isStranger || IsStranger(s)) && (len(alerts.Standing) == 0 || alerts.AreOfStrangers()), errors.Join(err1, err2, err3)
}

// mayBeAboutStranger is like isAboutStranger, but also holds for another identity under the reference of a customer without a face on
// file. Nobody can tell an alias from a mistyped reference there, so that customer needs a decision of their own. So does a stranger's
// victim who has an alert too, and the rival of a contested applicant.
func (a *applier) mayBeAboutStranger(c *command.Case) (bool, error) {
	s, err := db.LoadOptional[command.Session](a, table.Sessions, table.Key(c.Tenant, c.Session))
	if err != nil {
		return false, err
	}
	if !rule.IsLegacy(a, sinceComparedFollowers) {
		if is, err := hasVictim(a, s); is || a.isContested(s) || err != nil {
			return err == nil, err
		}
	}
	if s.GetMarks().GetOtherIdentity() && !IsOnFile(s) {
		if has, err := hasFaceOnFile(a, s); !has {
			return err == nil, err
		}
	}
	return a.isAboutStranger(c)
}
