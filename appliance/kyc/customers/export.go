package customers

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/engine/document"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// sessionExport is a session as exported to the data subject: the input, the data read and the outcome. It
// omits the measurements, which would help others to cheat.
type sessionExport struct {
	Session  string                       `json:"session"`
	Created  time.Time                    `json:"created_at"`
	Kind     string                       `json:"kind"`
	State    string                       `json:"state"`
	Consent  consent                      `json:"consent,omitzero"`
	Metadata map[string]string            `json:"metadata,omitempty"`
	Expected measurement.ExpectedIdentity `json:"expected,omitzero"`
	Document map[string]string            `json:"document,omitempty"`
	Entered  []records.Identity           `json:"entered_identities,omitempty"` // typed by a reviewer
	Customer *records.Customer            `json:"monitored_customer,omitempty"` // from a file of the bank
	Pictures []string                     `json:"pictures,omitempty"`           // paths in the archive
	Chip     string                       `json:"chip,omitempty"`               // path in the archive
	// SelfieDiscarded means that the selfie was deleted after the decision.
	SelfieDiscarded bool `json:"selfie_discarded,omitempty"`

	evidence map[string]*command.Evidence
	row      *command.Session
}

type consent struct {
	TextVersion string    `json:"text_version"`
	GivenAt     time.Time `json:"given_at"`
	Channel     string    `json:"channel"`
}

// Export returns a function that writes the sessions and results of a person as a ZIP archive of person.json and the
// evidence. It records the export in the audit log first.
func (s *Service) Export(ctx context.Context, c access.Caller, subject string) (write func(io.Writer) error, err error) {
	if id.Check(id.Subject, subject) != nil {
		return nil, proposal.Refusal(state.NoSubject)
	}
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	u, row, err := s.store.Subject(c.Tenant, subject)
	if !state.IsPerson(row) {
		return nil, proposal.Refusal(state.NoSubject)
	}
	if err != nil {
		return nil, err
	}
	var all []string
	if err := s.store.State.View(func(v *state.View) error {
		for _, one := range append([]string{subject}, v.LinkedSubjects(c.Tenant, subject)...) {
			all = append(all, v.SubjectSessionIDs(c.Tenant, one, maxSessionsShown)...)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	person := struct {
		Subject   string           `json:"subject"`
		Reference string           `json:"subject_ref,omitempty"`
		Created   time.Time        `json:"created_at"`
		Sessions  []*sessionExport `json:"sessions"`
	}{Subject: subject, Created: time.Unix(0, row.CreatedNs).UTC(), Sessions: []*sessionExport{}}
	if person.Reference, err = records.OpenReference(u, row); err != nil {
		return nil, err
	}
	for _, one := range all {
		r, err := s.exportRecord(c.Tenant, one)
		if err != nil {
			return nil, err
		}
		person.Sessions = append(person.Sessions, r)
	}
	if err := s.store.AuditAccess(ctx, c, subject, proposal.Event(c, audit.SubjectExport, "subject", subject)); err != nil {
		return nil, err
	}
	return func(w io.Writer) error {
		z := zip.NewWriter(w)
		f, err := z.Create("person.json")
		if err != nil {
			return err
		}
		e := json.NewEncoder(f)
		e.SetIndent("", "  ")
		if err := e.Encode(person); err != nil {
			return err
		}
		for _, r := range person.Sessions {
			for _, name := range slices.Sorted(maps.Keys(r.evidence)) {
				if err := s.exportEvidence(ctx, z, name, r); err != nil {
					return err
				}
			}
		}
		return z.Close()
	}, nil
}

func (s *Service) exportRecord(tenant, session string) (*sessionExport, error) {
	row, err := s.store.Session(tenant, session)
	if err != nil {
		return nil, err
	}
	r := &sessionExport{Session: row.Id, Created: time.Unix(0, row.CreatedNs).UTC(), Kind: row.Kind, State: row.State,
		SelfieDiscarded: records.IsSelfieDiscarded(row), row: row, evidence: map[string]*command.Evidence{}}
	if c := row.Consent; c != nil {
		r.Consent = consent{c.TextVersion, time.Unix(0, c.GivenAtNs).UTC(), c.Channel}
	}
	u, _, err := s.store.Subject(tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	if len(row.Metadata) > 0 {
		if r.Metadata, err = records.OpenMetadata(u, row); err != nil {
			return nil, err
		}
	}
	if r.Expected, err = s.store.ExpectedIdentity(row); err != nil {
		return nil, err
	}
	for _, e := range records.SortedEvidence(row.Evidence) {
		_, kind, _ := strings.Cut(e.Class, "/")
		name := path.Join(row.Id, e.Slot+"."+cmp.Or(kind, "bin"))
		if state.LookupSlot(e.Slot).IsPicture() {
			r.Pictures = append(r.Pictures, name)
		} else {
			r.Chip = name
		}
		r.evidence[name] = e
	}
	history, err := s.store.History(u, tenant, row.Id)
	if err != nil {
		return nil, err
	}
	if state.IsMonitoring(row) && len(history.Queries) > 0 {
		r.Customer, r.Consent = records.NewCustomer(history.Queries), consent{}
	}
	for _, e := range history.Entered {
		r.Entered = append(r.Entered, e.Identity)
	}
	result, err := state.Read(s.store.State, func(v *state.View) (*command.Result, error) { return v.Result(tenant, row.Id) })
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return nil, err
	}
	if r.State, err = s.stateWithoutScreening(u, row, result); err != nil || result == nil {
		return r, err
	}
	b, err := u.Open(records.Place("results", "detail", row.Id), result.Detail)
	if err != nil {
		return nil, records.DamagedError(err, "the result of session "+row.Id)
	}
	var seen struct{ Document document.Document }
	if err := json.Unmarshal(b, &seen); err != nil {
		return nil, problem.New(problem.Damaged, "the result cannot be read").WithCause(err)
	}
	r.Document = seen.Document.Values()
	return r, nil
}

// stateWithoutScreening returns the state that a session would have if screening had found nothing. The export goes to
// the customer, who must not learn of an alert. result may be nil.
func (s *Service) stateWithoutScreening(u *keys.Subject, row *command.Session, result *command.Result) (string, error) {
	switch {
	case state.IsMonitoring(row) && row.MonitoringEndedNs != 0:
		return state.Unmonitored, nil
	case state.IsMonitoring(row):
		return state.Monitored, nil
	case result == nil:
		return row.State, nil
	}
	held, err := state.Read(s.store.State, func(v *state.View) (bool, error) { return v.IsOnlyHeldByScreening(row) })
	if err != nil || held {
		return state.Approved, err
	}
	d, err := records.OpenDecision(u, row, result)
	if err != nil {
		return "", err
	}
	rejects := func(r records.Reason) bool { return r.Outcome == state.Rejected && !r.IsScreeningFinding() }
	if row.State == state.InReview && slices.ContainsFunc(d.Reasons, records.Reason.IsScreeningFinding) && slices.ContainsFunc(d.Reasons, rejects) {
		return state.Rejected, nil // an alert turns a rejection into a review
	}
	return row.State, nil
}

func (s *Service) exportEvidence(ctx context.Context, z *zip.Writer, name string, of *sessionExport) error {
	from, err := s.store.OpenEvidence(ctx, of.row, of.evidence[name])
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := z.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Store}) // pictures are already compressed
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return err
}
