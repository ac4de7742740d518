package screening

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Event is one event in a person's screening history.
type Event struct {
	Kind    string // one of the state.Record constants
	At      time.Time
	By      string // the reviewer; empty for what the node has found
	Session string // empty for a judgement of 0.3.0
	Note    string // the rationale, or the enhanced due diligence

	List, Version, Entry, Name string
	Category                   Category
	Score                      float64
}

// DescribeEvent returns the kind of an event in words.
func DescribeEvent(kind string) string {
	return cmp.Or(map[string]string{state.RecordAlert: "Alert", state.RecordMonitoringAlert: "Alert from ongoing monitoring",
		state.RecordWithdrawn: "Alert withdrawn: the entry was removed or changed", state.RecordFalsePositive: "False positive",
		state.RecordTrueMatch: "True match", state.RecordReversalProposed: "Reversal proposed", state.RecordReversed: "Reversed to false positive",
		state.RecordDiligence: "Enhanced due diligence", state.RecordAccepted: "Accepted by a second approver",
		state.RecordRevoked: "Acceptance revoked"}[kind], kind)
}

// Label returns the name of a category within a sentence.
func (c Category) Label() string {
	return cmp.Or(map[Category]string{PEP: "PEP", AdverseMedia: "adverse media", Own: "own-list"}[c], "sanctions")
}

// DescribeMonitoring says which of r's alerts ongoing monitoring has found, and when. The case's most serious
// alert comes first, whatever has found it. It returns "" if monitoring has found none. status is what the person
// has been since the given time. r may be nil.
func (r *Result) DescribeMonitoring(status string, since time.Time) string {
	if r == nil {
		return ""
	}
	var all []string
	hits := slices.DeleteFunc(slices.Clone(r.Hits), func(h Hit) bool { return h.MonitoredAt.IsZero() && !h.IsOpenAlert() })
	slices.SortStableFunc(hits, func(a, b Hit) int { return urgencyOf(&b).compare(urgencyOf(&a)) })
	for _, h := range hits {
		text := fmt.Sprintf("Possible %s match on list %s, found by ongoing monitoring on %s.", h.Category.Label(), h.List, h.MonitoredAt.Format(time.DateOnly))
		if !h.MonitoredAt.IsZero() && !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	if len(all) == 0 {
		return ""
	}
	if h := hits[0]; h.MonitoredAt.IsZero() {
		all = slices.Insert(all, 0, fmt.Sprintf("Possible %s match on list %s.", h.Category.Label(), h.List))
	}
	return strings.Join(all, " ") + " " + status + " since " + since.UTC().Format(time.DateOnly) + "."
}

// AlertRecords returns the history records of r's open alerts, sealed for a session. r may be nil.
func (s *Service) AlertRecords(u *keys.Subject, tenant, subject, session string, r *Result) ([]*command.ScreeningRecord, error) {
	if r == nil {
		return nil, nil
	}
	return s.sealRecords(u, tenant, subject, session, r.OpenAlerts())
}

// maxRecordedName keeps the records of a result small beside the result itself, which shares their log entry.
const maxRecordedName = 120

// sealRecords returns a record for each hit, with as much of it as a history shows.
func (s *Service) sealRecords(u *keys.Subject, tenant, subject, session string, hits []Hit) (all []*command.ScreeningRecord, err error) {
	if len(hits) == 0 {
		return nil, nil
	}
	names, err := s.entryNames(tenant, subject)
	if err != nil {
		return nil, err
	}

	for _, h := range hits {
		r := &command.ScreeningRecord{List: h.List, Category: string(h.Category), Pep: h.PEP, Beyond: h.Beyond}
		if r.Entry, r.Sum, err = names.store(&h); err != nil {
			return nil, err
		}
		b, err := json.Marshal(Hit{
			Version:      h.Version,
			Entry:        h.Entry,
			Sum:          h.Sum,
			Score:        h.Score,
			Facts:        h.facts(),
			EntrySummary: EntrySummary{Name: clip(h.Name, maxRecordedName), Category: h.Category},
		})
		if err != nil {
			return nil, err
		}
		if r.Hit, err = u.Seal(recordPlace(session, r), b); err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}

// recordPlace is the place of a raised hit, because the state machine copies those into the history.
func recordPlace(session string, r *command.ScreeningRecord) keys.FieldLocation {
	return raisedPlace(&command.Raised{Session: session, List: r.List, Entry: r.Entry})
}

func notePlace(session string) keys.FieldLocation {
	return keys.FieldLocation{Table: "screening_history", Field: "note", Row: session, Version: 1}
}

// SealNote encrypts a rationale or a record of enhanced due diligence.
func SealNote(u *keys.Subject, session, text string) ([]byte, error) {
	return u.Seal(notePlace(session), []byte(text))
}

// OpenNote decrypts the output of SealNote. It returns "" if there is none.
func OpenNote(u *keys.Subject, session string, sealed []byte) (string, error) {
	if len(sealed) == 0 {
		return "", nil
	}
	b, err := u.Open(notePlace(session), sealed)
	return string(b), err
}

// History returns the recorded screening events of a person, under all of their subjects.
func (s *Service) History(tenant, subject string) ([]Event, error) {
	rows, err := state.Read(s.State, func(v *state.View) ([]*command.ScreeningRecord, error) { return v.ScreeningHistory(tenant, subject) })
	if err != nil {
		return nil, err
	}
	names, err := s.entryNames(tenant, subject)
	if err != nil {
		return nil, err
	}
	all, opened := make([]Event, len(rows)), map[string]*keys.Subject{}
	for i, r := range rows {
		var err error
		if opened[r.Subject] == nil {
			if opened[r.Subject], err = s.subjectKey(tenant, r.Subject); err != nil {
				return nil, err
			}
		}
		if all[i], err = openRecord(opened[r.Subject], r); err != nil {
			return nil, fmt.Errorf("the screening history of %s: %w", r.Subject, err)
		}
		all[i].Entry = names.id(r.Entry)
	}
	return all, nil
}

func openRecord(u *keys.Subject, r *command.ScreeningRecord) (e Event, err error) {
	e = Event{Kind: r.Kind, At: time.Unix(0, r.AtNs).UTC(), Session: r.Session, List: r.List, Entry: r.Entry, Category: Category(r.Category)}
	if !e.IsAlert() && r.Kind != state.RecordWithdrawn {
		e.By = r.By.GetId()
	}
	if e.Note, err = OpenNote(u, r.Session, r.Note); err != nil || len(r.Hit) == 0 {
		return e, err
	}
	b, err := u.Open(recordPlace(r.Session, r), r.Hit)
	if err != nil {
		return e, err
	}
	var h Hit
	err = json.Unmarshal(b, &h)
	e.Version, e.Name, e.Score, e.Category = h.Version, h.Name, h.Score, h.Category
	return e, err
}

// IsAlert reports whether e is the finding of an alert.
func (e *Event) IsAlert() bool {
	return e.Kind == state.RecordAlert || e.Kind == state.RecordMonitoringAlert
}

// AddMissingAlerts puts an alert before each judgement that has none. An open case is screened whenever it is
// shown, so a reviewer can judge a hit that neither its verification nor a rescreening has recorded. The alert
// gets the time of the judgement.
func AddMissingAlerts(events []Event) (all []Event) {
	seen := map[[2]string]bool{}
	for _, e := range events {
		k := [2]string{e.List, e.Entry}
		if !seen[k] && (e.Kind == state.RecordTrueMatch || e.Kind == state.RecordFalsePositive) {
			alert := e
			alert.Kind, alert.By, alert.Note = state.RecordAlert, "", ""
			all = append(all, alert)
		}
		all, seen[k] = append(all, e), true
	}
	return all
}
