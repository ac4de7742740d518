package reporting

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/sample"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// SampleFile implements auditlog.SampleSource. It returns what is stored now, and does not compare that with the log: the auditor does.
// What is lost or damaged is left out, so that the auditor learns of it.
func (s *Service) SampleFile(tenant, session string, decided *audit.Leaf) (r sample.Record, pieces []bundle.Piece, err error) {
	row, err := state.Read(s.Store.State, func(v *state.View) (*command.Session, error) { return v.Session(tenant, session) })
	if errors.Is(err, state.ErrNotFound) || row.GetState() == state.Erased {
		return r, nil, nil
	}
	if err != nil {
		return r, nil, err
	}
	u, subject, err := s.Store.Subject(tenant, row.Subject)
	if errors.Is(err, problem.New(problem.SubjectErased, "")) {
		return r, nil, nil
	}
	if err != nil {
		return r, nil, err
	}

	result, err1 := s.auditedResult(u, row, decided)
	reference, err2 := records.OpenReference(u, subject)
	attached, err3 := s.Customers.SharedAttachments(row)
	if err := errors.Join(err1, err2, err3); err != nil && !records.IsUnreadable(err) {
		return r, nil, err
	}
	if result == nil {
		return r, nil, nil
	}
	r = sample.Record{Reference: reference, Result: string(result.Text), ResultSalt: result.R}

	used, err := s.evidenceOf(row, result)
	if err != nil {
		return r, nil, err
	}
	for _, e := range append(used, attached...) {
		salt, err := records.FileSalt(u, e.Id)
		if err != nil {
			return r, nil, err
		}
		pieces = append(pieces, bundle.Piece{
			Header: sample.Header{Session: session, Evidence: e.Id, Slot: state.SentAs(e), MediaType: e.Class, Salt: salt},
			Write:  func(ctx context.Context, w io.Writer) error { return s.copyEvidence(ctx, w, row, e) },
		})
	}
	return r, pieces, nil
}

// auditedResult returns the result that an event commits to, or else the session's current one. A retake may have followed the event.
func (s *Service) auditedResult(u *keys.Subject, row *command.Session, decided *audit.Leaf) (*records.AuditedResult, error) {
	current, err := s.loadResult(row)
	if current == nil || decided == nil {
		return nil, err
	}
	earlier, err := state.Read(s.Store.State, func(v *state.View) ([]*command.Result, error) { return v.PreviousResults(row.Tenant, row.Id) })
	if err != nil {
		return nil, err
	}
	for _, one := range earlier {
		if r, err := records.OpenAuditedResult(u, one); err == nil && r.Opens(row.Tenant, decided.PII[audit.ResultField]) {
			return r, nil
		}
	}
	return records.OpenAuditedResult(u, current)
}

// evidenceOf returns what a result rests on, as far as it is kept. Replaced pictures are left out, because they may be another customer's.
func (s *Service) evidenceOf(row *command.Session, of *records.AuditedResult) ([]*command.Evidence, error) {
	var result sample.Result
	if err := json.Unmarshal(of.Text, &result); err != nil {
		return nil, err
	}
	if len(result.Evidence) == 0 { // the first releases did not list it
		return records.SortedEvidence(row.Evidence), nil
	}
	c, err := state.Read(s.Store.State, func(v *state.View) (*command.Case, error) { return v.Case(row.Tenant, row.Id) })
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return nil, err
	}
	all := slices.Concat(row.Evidence, c.GetEarlier())
	return slices.DeleteFunc(all, func(e *command.Evidence) bool { return !slices.Contains(result.Evidence, e.Id) }), nil
}

func (s *Service) copyEvidence(ctx context.Context, w io.Writer, row *command.Session, e *command.Evidence) error {
	f := s.Store.File(ctx, row, e)
	defer f.Close()
	_, err := io.Copy(w, f)
	if !records.IsUnreadable(err) {
		return err
	}
	has := func(x *command.Session) bool { return state.EvidenceIn(x, e.Slot).GetId() == e.Id }
	if now, failed := s.Store.Session(row.Tenant, row.Id); failed == nil && has(row) && !has(now) {
		return problem.New(problem.Busy, "evidence of the sample was deleted during the export").WithAdvice("export it again")
	}
	s.Store.Log.Warn("evidence of an auditor's sample is lost", "session", row.Id, "evidence", e.Id, "error", err)
	return bundle.ErrPieceLost
}
