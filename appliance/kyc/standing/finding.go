package standing

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Kind is what a finding or an objection is about.
type Kind string

// Kinds of findings.
const (
	Alert     Kind = "alert" // of a screening list; confirmed if it is a true match
	Blocklist Kind = "blocklist"
	Fraud     Kind = "fraud" // a doubt or a suspicion; confirmed by a rejection for fraud
)

// Way is what a session has in common with a finding.
type Way string

// Ways in which a finding is shared.
const (
	ByReference Way = "reference"
	ByFace      Way = "face"
	ByDocument  Way = "document"
	ByName      Way = "name and date of birth" // only for a wallet that no face binds
	// BySimilarNumber is only for a contact.
	BySimilarNumber Way = "possibly misread document number"
)

// Finding is something that speaks against a person or a document.
type Finding struct {
	Kind        Kind
	Confirmed   bool
	Since       time.Time
	Subject     string
	Source      string // the session in which it came up, or the blocklist entry; may be empty for an alert
	List, Entry string // of an alert; the entry as the state names it, unless the finding is from Service.WithEntryID
	// OfStranger means that somebody else has used the customer's reference. Overruled means that people have approved the
	// customer in view of it. In both cases it does not count against the customer.
	OfStranger, Overruled bool
	KeptIn                string // the subject of the impostor's own record, if they have one

	tenant     string             // of an alert
	madeFrom   string             // of a blocklist entry: the session whose face it has, if any
	key        string             // the same while its strength is, also after a detachment
	compliance bool               // only compliance may judge it
	faces      []*command.Session // the sessions whose selfie it is attached to
	documents  [][]byte
	session    *command.Session // Source, if it is a session
	alert      *state.Alert
	row        *command.Finding
}

// keyOf returns the key in Past.weighed for one way of sharing the finding. A victim who is cleared of an impostor's use of
// their passport does not thereby clear the impostor's face.
func (f *Finding) keyOf(way Way) string { return f.key + "/" + string(way) }

// IsImported reports whether the finding is from the bank's archive.
func (f *Finding) IsImported() bool { return f.Kind == Fraud && state.IsApplication(f.session) }

// IsPassedOn reports whether the finding is only the doubt that another has cast on a customer.
func (f *Finding) IsPassedOn() bool { return state.IsPassedOn(f.row) }

// isReplay reports whether the finding's selfie may show somebody who was not there.
func (f *Finding) isReplay() bool {
	return f.row != nil && (f.row.Replayed || f.session.Marks.GetReplayed() && !state.ShowsPresenter(f.session, f.row))
}

func (p *Standing) addAlerts(v *state.View, u *command.Subject) error {
	alerts, err := v.Alerts(u.Tenant, u.Id)
	if err != nil {
		return err
	}
	p.LastFinding = timeOf(alerts.LatestNs)
	for _, a := range alerts.Standing {
		f := &Finding{Kind: Alert, Confirmed: a.Match.GetSame(), Since: timeOf(a.SinceNs), Subject: u.Id, List: a.List, Entry: a.Entry,
			OfStranger: a.OfStranger, compliance: true, alert: a}
		f.tenant = u.Tenant
		entry := sha256.Sum256([]byte(a.List + "\x00" + a.Entry))
		f.key = fmt.Sprintf("%s/%x/%t", Alert, entry[:8], f.Confirmed)
		for _, x := range p.Sessions {
			if !a.IsAbout(x) {
				continue
			}
			own, err := v.Finding(x)
			if err != nil {
				return err
			}
			if state.ShowsPresenter(x, own) && !state.IsReauthentication(x) {
				f.faces = append(f.faces, x)
			}
			if f.session == nil || slices.Contains(a.Sessions, x.Id) {
				f.session, f.Source = x, x.Id
			}
			f.documents = append(f.documents, x.Marks.GetDocuments()...)
		}
		p.add(f)
	}
	return nil
}

func (p *Standing) addFraud(v *state.View) error {
	for _, x := range p.Sessions {
		if x.State == state.Approved && x.Past.GetSteps() == 0 { // it has never had a case
			continue
		}
		row, err := v.Finding(x)
		if err != nil {
			return err
		}
		if row.GetDismissed() {
			p.dismissed = append(p.dismissed, x.Id)
		}
		if row == nil || row.Dismissed { // an error leaves no trace in the risk
			continue
		}
		f := &Finding{
			Kind:       Fraud,
			Confirmed:  row.State == state.FindingConfirmed,
			Since:      timeOf(row.SinceNs),
			Subject:    x.Subject,
			Source:     x.Id,
			KeptIn:     row.KeptIn,
			key:        fmt.Sprintf("%s/%s/%d", row.Origin, row.State, row.SinceNs),
			compliance: row.Compliance,
			documents:  x.Marks.GetDocuments(),
			session:    x,
			row:        row,
		}
		if x.AlertsOf != "" {
			if p.Original, err = v.Original(x); err != nil {
				return err
			}
		}
		if row.Face && state.ShowsPresenter(x, row) {
			f.faces = append(f.faces, x)
		}
		f.OfStranger, f.Overruled = p.isOfStranger(f), p.weighed[f.keyOf(ByReference)]
		if !f.OfStranger && f.Since.After(p.LastFinding) {
			p.LastFinding = f.Since
		}
		if state.Stands(row) {
			p.add(f)
		}
	}
	return nil
}

// isOfStranger reports whether a suspicion concerns somebody else who came under the customer's reference, or whom
// the customer has displaced, or who has an impostor's record because their face is not the customer's.
func (p *Standing) isOfStranger(f *Finding) bool {
	if p.Record.HasDisplaced(f.Source) || (f.KeptIn != "" && p.faceOnFile() != nil) {
		return true
	}

	var isKnown, wasCompared bool
	for _, x := range p.OnFile {
		if x.Id < f.Source {
			isKnown = true
			wasCompared = wasCompared || state.GivesFace(x) || !state.IsMonitoring(x)
		}
	}
	isOtherIdentity := !wasCompared && f.session.Marks.GetOtherIdentity() && !state.IsOnFile(f.session)
	return (len(p.OnFile) > 0 && state.IsStranger(f.session)) || (isKnown && (f.isReplay() || isOtherIdentity))
}

func (p *Standing) addBlocked(v *state.View, u *command.Subject) error {
	if u.Blocked == "" {
		return nil
	}
	b, err := v.BlocklistEntry(u.Tenant, u.Blocked)
	if err != nil {
		return err
	}
	p.add(&Finding{
		Kind:       Blocklist,
		Confirmed:  true,
		Since:      timeOf(b.CreatedNs),
		Subject:    u.Id,
		Source:     b.Id,
		key:        b.Id,
		compliance: true,
		madeFrom:   b.Session,
		faces:      []*command.Session{{Id: b.Id, Tenant: b.Tenant, Subject: b.Subject}},
	})
	return nil
}

func (p *Standing) add(f *Finding) {
	switch p.Findings = append(p.Findings, f); {
	case f.OfStranger || f.Overruled:
	case f.Confirmed || f.Kind == Alert, state.IsDoubt(f.row) && !f.row.Face: // only a confirmed finding gives such a doubt
		p.MinRisk = ruleset.HighRisk
	case p.MinRisk == ruleset.LowRisk:
		p.MinRisk = ruleset.MediumRisk
	}
}

func reasonsPlace(session string) keys.FieldLocation {
	return records.Place("findings", "reasons", session)
}

// WithEntryID returns a finding as people are shown it: an alert has the id of its entry.
func (s *Service) WithEntryID(f *Finding) (_ *Finding, err error) {
	if f == nil || f.Kind != Alert {
		return f, nil
	}
	shown := *f
	shown.Entry, err = s.Screening.EntryID(f.tenant, f.Subject, f.Entry)
	return &shown, err
}

// Reasons returns the reason codes of a finding of the kind Fraud: the reviewer's if it is confirmed, and then those of the
// failed checks. A mere doubt has none.
func (s *Service) Reasons(f *Finding) (codes []string, err error) {
	if f.row == nil {
		return nil, nil
	}
	if len(f.row.Sealed) > 0 {
		u, err := s.Store.SubjectKey(f.session.Tenant, f.Subject)
		if err != nil {
			return nil, err
		}
		if err := records.OpenJSON(u, reasonsPlace(f.Source), f.row.Sealed, &codes); err != nil {
			return nil, records.DamagedError(err, "the finding of session "+f.Source)
		}
	}
	c, err := s.caseOf(f.session)
	if c.GetState() == state.CaseDecided && c.Follows != "" && len(state.Votes(c)) == 0 { // it was rejected by the votes of that case
		c, err = s.caseOf(&command.Session{Tenant: c.Tenant, Id: c.Follows})
	}
	for _, step := range slices.Backward(c.GetSteps()) {
		if f.Confirmed && step.Outcome == state.Rejected && state.IsFraud(step.Reason) && !step.Secret {
			return append([]string{step.Reason}, codes...), nil
		}
	}
	return codes, err
}
