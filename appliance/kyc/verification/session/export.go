package session

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Export records the export of the sessions that match a query, and returns the function that writes them as CSV,
// with their customers' names. It holds one page of sessions in memory at a time.
func (s *Service) Export(ctx context.Context, c access.Caller, q Query, separator rune) (write func(io.Writer) error, err error) {
	if !IsStaff(c) {
		return nil, problem.New(problem.Forbidden, "only reviewers and compliance may see names")
	}
	e := proposal.Event(c, audit.SessionExport, "tenant", c.Tenant)
	// A metadata value may identify a person, so the log gets only the key.
	e.Facts = map[string]string{"state": q.State, "after": formatTime(q.After), "before": formatTime(q.Before), "metadata_key": q.Metadata.Key}
	maps.DeleteFunc(e.Facts, func(_, value string) bool { return value == "" })
	if err := s.store.Record(ctx, c, e); err != nil {
		return nil, err
	}
	return func(w io.Writer) error { return s.writeCSV(ctx, c, q, w, separator) }, nil
}

func (s *Service) writeCSV(ctx context.Context, c access.Caller, q Query, w io.Writer, separator rune) error {
	if _, err := io.WriteString(w, "\uFEFF"); err != nil { // without a byte order mark, Excel misreads accents
		return err
	}
	out := usertext.NewCSVWriter(w, separator)
	if err := out.Write([]string{"session", "customer", "reference", "name", "state", "outcome_of_rules", "reasons", "created_at", "submitted_at",
		"finished_at", "consent_given_at", "consent_channel", "consent_text_version", "note", "kind"}); err != nil {
		return err
	}
	for q.Limit = viewBatch; ; {
		rows, last, err := s.Find(ctx, c, q)
		if err != nil {
			return err
		}
		for _, row := range rows {
			cells, err := s.exportRow(row)
			if err == nil {
				err = out.Write(cells)
			}
			if err != nil {
				return err
			}
		}
		if err := out.Flush(); err != nil || last == "" {
			return err
		}
		q.Last = last
	}
}

// exportRow returns the cells of a session. A person who is erased or unreadable gets a note in place of a name.
func (s *Service) exportRow(row *command.Session) ([]string, error) {
	l, err := s.store.Label(row.Tenant, row.Subject, row.Id)
	note := ""
	switch {
	case row.State == state.Erased, isErased(err):
		l, note = records.Label{}, "erased"
	case errors.Is(err, problem.New(problem.Damaged, "")):
		l, note = records.Label{}, "the name cannot be read"
	case err != nil:
		return nil, err
	}
	outcome := ""
	if note == "" {
		if outcome, err = s.outcomeOfRules(row); errors.Is(err, problem.New(problem.Damaged, "")) {
			note = "the decision cannot be read"
		} else if err != nil && !isErased(err) {
			return nil, err
		}
	}
	at := func(ns int64) string {
		if ns == 0 {
			return ""
		}
		return formatTime(time.Unix(0, ns))
	}
	reasons := slices.DeleteFunc(slices.Clone(row.Reasons), func(code string) bool { return code == "" })
	return []string{row.Id, row.Subject, l.Reference, l.Name, state.ShownState(row), outcome, strings.Join(reasons, " "), at(row.CreatedNs),
		at(row.SubmittedNs), at(row.FinishedNs), at(row.Consent.GetGivenAtNs()), row.Consent.GetChannel(), row.Consent.GetTextVersion(), note, row.Kind}, nil
}

// outcomeOfRules returns the rules' first decision on a session, which is the one that the statistics count, or "" if
// there is none. The row's own outcome does not serve, because reviewers and rescreening overwrite it.
func (s *Service) outcomeOfRules(row *command.Session) (string, error) {
	x, err := s.loadSession(row)
	if err != nil || x.Decision == nil {
		return "", err
	}
	if x.Case == "" { // only a reviewer can ask for pictures after a decision
		return x.Decision.Outcome, nil
	}
	earlier, err := s.store.EarlierDecisions(row)
	if err != nil {
		return "", err
	}
	return append(earlier, x.Decision)[0].Outcome, nil
}

func isErased(err error) bool {
	return errors.Is(err, keys.ErrErased) || errors.Is(err, problem.New(problem.SubjectErased, "")) || errors.Is(err, problem.New(problem.NotFound, ""))
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
